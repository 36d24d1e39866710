---------------------------- MODULE QuorateModel ----------------------------
\* A finite model of three voters under the rules of Quorate.tla.
\*
\* Any one member has a slow disk and may crash. The others write at once, with the specification's
\* Ready. A message stays in the network, so it arrives at any time, repeatedly or never. Members
\* therefore send each message as soon as they can. An append holds all that its receiver may lack.
EXTENDS Quorate

CONSTANTS
    StartTerm,      \* 0, 1 or 2. Each member t up to it leads term t, with an entry of its own.
    MaxTerm, MaxCampaigns, MaxCrashes,
    Omitted         \* Any of "Follow", "Heartbeat", "Refuse" and "Snapshot".

VARIABLES slow, campaigns, crashes

boundVars == <<slow, campaigns, crashes>>

\* Member 1's entry adds a learner, so that it has a pending change. Nobody applies it.
FirstEntry(i) ==
    IF i = 1
    THEN [term |-> 1, type |-> ConfigEntry, value |-> [newconf |-> Server, learners |-> {4}]]
    ELSE [term |-> i, type |-> ValueEntry, value |-> [val |-> 0]]

ModelInit ==
    /\ currentTerm = [i \in Server |-> Min({i, StartTerm})]
    /\ votedFor = currentTerm
    /\ state = [i \in Server |-> IF i <= StartTerm THEN Leader ELSE Follower]
    /\ log = [i \in Server |-> IF i <= StartTerm THEN <<FirstEntry(i)>> ELSE <<>>]
    /\ commitIndex = [i \in Server |-> 0]
    /\ matchIndex = [i \in Server |-> [j \in Server |-> 0]]
    /\ pendingConfChangeIndex = [i \in Server |-> IF i = 1 THEN Len(log[i]) ELSE 0]
    /\ InitMessageVars /\ InitCandidateVars /\ InitConfigVars /\ InitQuorate
    /\ slow \in 1..StartTerm + 1  \* The other choices are symmetric.
    /\ campaigns = 0
    /\ crashes = 0

\* Prints the name of an action when it first changes the state. Needs a single worker.
ASSUME TLCSet(1, {})
Take(name, action) ==
    /\ action
    /\ IF name \in TLCGet(1) \/ allVars' = allVars THEN TRUE
       ELSE TLCSet(1, TLCGet(1) \union {name}) /\ PrintT(<<"taken", name>>)

-----------------------------------------------------------------------------
\* The network. These replace the specification's Reply and Discard.

\* No crash takes a member below this term and commit index.
SafeTerm(i) == IF i = slow THEN disk[i].term ELSE currentTerm[i]
SafeCommit(i) == IF i = slow THEN disk[i].commit ELSE commitIndex[i]

\* The messages that can still have an effect.
Useful ==
    {m \in DOMAIN messages :
        LET i == m.mdest
        IN IF m.mtype = AppendEntriesRequest
           THEN m.mterm >= SafeTerm(i) \/ (m.msubtype = "snapshot" /\ m.mcommitIndex > SafeCommit(i))
           ELSE /\ m.mterm >= SafeTerm(i)
                /\ "mcommitTerm" \in DOMAIN m => m.mcommitIndex > SafeCommit(i)
                /\ m.mtype # RequestVoteRequest /\ "mcommitTerm" \notin DOMAIN m =>
                       m.mterm > SafeTerm(i) \/ state[i] # Follower}

\* The responses that carry nothing but a term are lost.
IsPromise(m) == IF m.mtype = RequestVoteResponse THEN m.mvoteGranted ELSE m.mmatchIndex > 0

KeepingReply(response, request) ==
    /\ IF IsPromise(response) /\ response \notin DOMAIN messages \union DOMAIN pendingMessages
       THEN Send(response) ELSE UNCHANGED pendingMessages
    /\ UNCHANGED messages

KeepingDiscard(m) == UNCHANGED messages

-----------------------------------------------------------------------------
\* The steps that a member takes at once

\* The messages of this type that the member has sent in its term.
Fresh(i, type) ==
    LET In(bag) == {m \in DOMAIN bag : m.msource = i /\ m.mtype = type /\ m.mterm = currentTerm[i]}
    IN In(messages) \union In(pendingMessages)

\* The members that could use a message from i, and have none in `sent` for which Fits holds.
Lacking(i, members, sent, Fits(_)) ==
    {j \in members : SafeTerm(j) <= currentTerm[i] /\ ~\E m \in sent : m.mdest = j /\ Fits(m)}

IsDirty(i) == [Memory(i) EXCEPT !.commit = 0] # [writing[i] EXCEPT !.commit = 0]

Flush(i) ==
    /\ Ready(i)
    /\ disk' = [disk EXCEPT ![i] = Memory(i)]
    /\ writing' = [writing EXCEPT ![i] = Memory(i)]
    /\ UNCHANGED following

CandidateTask(i) ==
    LET IsCurrent(m) == m.mlastLogIndex = Len(log[i]) /\ m.mlastLogTerm = LastTerm(log[i])
        unasked == Lacking(i, Server \ {i}, Fresh(i, RequestVoteRequest), IsCurrent)
                   \union Lacking(i, {i}, Fresh(i, RequestVoteResponse), LAMBDA m : TRUE)
    IN IF unasked # {} THEN <<"RequestVote", Min(unasked)>> ELSE <<>>

LeaderTask(i) ==
    LET last == Len(log[i])
        commit == commitIndex[i]
        peers == Server \ {i}
        sent == Fresh(i, AppendEntriesRequest)
        Lack(members, kind, Fits(_)) ==
            Lacking(i, members, sent, LAMBDA m : m.msubtype = kind /\ Fits(m))
        behind == {j \in peers : matchIndex[i][j] < last}
        appends == Lack(behind, "app", LAMBDA m : m.mprevLogIndex = matchIndex[i][m.mdest])
        heartbeats == Lack(peers \ behind, "heartbeat", LAMBDA m : m.mcommitIndex = commit)
        snapshots == Lack(behind, "snapshot", LAMBDA m : Len(m.mentries) = commit)
    IN IF LastTerm(log[i]) # currentTerm[i] THEN <<"Propose">>
       ELSE IF Fresh(i, AppendEntriesResponse) = {} THEN <<"AppendToSelf">>
       ELSE IF appends # {} THEN <<"Append", Min(appends)>>
       ELSE IF commit < last
            THEN IF {j \in Server : matchIndex[i][j] = last} \in Quorum(Server)
                 THEN <<"Commit">> ELSE <<>>
       ELSE IF "Heartbeat" \notin Omitted /\ heartbeats # {} THEN <<"Heartbeat", Min(heartbeats)>>
       ELSE IF "Snapshot" \notin Omitted /\ snapshots # {} THEN <<"Snapshot", Min(snapshots)>>
       ELSE <<>>

Task(i) ==
    LET ofRole == CASE state[i] = Candidate -> CandidateTask(i)
                    [] state[i] = Leader -> LeaderTask(i)
                    [] OTHER -> <<>>
        behind == {j \in Server \ {i} : SafeCommit(j) < commitIndex[i]}
        unrefused == Lacking(i, behind, Fresh(i, RequestVoteResponse),
                             LAMBDA m : ~m.mvoteGranted /\ m.mcommitIndex = commitIndex[i])
        pending == {m \in DOMAIN pendingMessages : m.msource = i}
        leaving == {m \in pending : MayLeave(m)}
    IN IF ofRole # <<>> THEN ofRole
       ELSE IF state[i] # Leader /\ pendingConfChangeIndex[i] > 0 THEN <<"ForgetChange">>
       ELSE IF "Refuse" \notin Omitted /\ unrefused # {} THEN <<"Refuse", Min(unrefused)>>
       ELSE IF i = slow THEN IF leaving # {} THEN <<"Release", CHOOSE m \in leaving : TRUE>> ELSE <<>>
       ELSE IF pending # {} \/ IsDirty(i) THEN <<"Flush">>
       ELSE <<>>

\* A task that changed nothing would cut the search short, so TLC reports it as a deadlock.
Do(i, task) ==
    LET name == task[1]
        j == task[2]
    IN Take(name,
        CASE name = "Flush" -> Flush(i)
          [] name = "Release" -> Release(task[2])
          [] name = "Refuse" -> Refuse(i, j)
          [] name = "RequestVote" -> Etcd(RequestVote(i, j))
          [] name = "Propose" -> Etcd(ClientRequest(i, campaigns))
          [] name = "AppendToSelf" -> Etcd(AppendEntriesToSelf(i))
          [] name = "Append" -> Etcd(AppendEntries(i, j, <<matchIndex[i][j] + 1, Len(log[i]) + 1>>))
          [] name = "Commit" -> Etcd(AdvanceCommitIndex(i))
          [] name = "Heartbeat" -> Etcd(Heartbeat(i, j))
          [] name = "Snapshot" -> Etcd(SendSnapshot(i, j, commitIndex[i]))
          [] name = "ForgetChange" -> ForgetChange(i))
       /\ allVars' # allVars

-----------------------------------------------------------------------------
\* The steps that happen in any order

Campaign(i) ==
    /\ campaigns < MaxCampaigns /\ currentTerm[i] < MaxTerm
    /\ Take("Campaign", Etcd(Timeout(i)))
    /\ campaigns' = campaigns + 1
    /\ UNCHANGED <<slow, crashes>>

CrashSlow ==
    /\ crashes < MaxCrashes
    /\ \E commit \in 0..commitIndex[slow] : Take("Crash", Crash(slow, commit))
    /\ crashes' = crashes + 1
    /\ UNCHANGED <<slow, campaigns>>

Progress ==
    \/ \E i \in Server : Take("Lead", Lead(i))
    \/ IsDirty(slow) /\ Take("BeginWrite", BeginWrite(slow))
    \/ Take("FinishWrite", FinishWrite(slow))
    \/ Take("ForgetLeader", ForgetLeader(slow))
    \/ \E m \in Useful :
        \/ Take("Deliver", Deliver(m))
        \/ Take("LearnCommit", LearnCommit(m))
        \/ Take("FirstCommit", FirstCommit(m))
        \/ Take("Install", Install(m))
        \/ m.mdest = slow /\ "Follow" \notin Omitted /\ Take("Follow", Follow(m))
    \/ \E j \in CurrentLeaders :
        /\ currentTerm[j] = currentTerm[slow] /\ commitIndex[slow] > 0
        /\ \A m \in Fresh(slow, AppendEntriesResponse) : m.mmatchIndex < commitIndex[slow]
        /\ Take("Acknowledge", Acknowledge(slow, j))

ModelNext ==
    \E tasks \in {[i \in Server |-> Task(i)]} :
        LET busy == {i \in Server : tasks[i] # <<>>}
        IN IF busy # {} THEN \E i \in {Min(busy)} : Do(i, tasks[i]) /\ UNCHANGED boundVars
           ELSE (Progress /\ UNCHANGED boundVars) \/ CrashSlow \/ \E i \in Server : Campaign(i)

\* Leaves out useless messages, and the variables that a member's role does not read.
ModelView ==
    <<Useful, pendingMessages, serverVars, logVars, pendingConfChangeIndex, following, boundVars,
      disk[slow], writing[slow], {i \in Server : IsDirty(i)},
      [i \in Server |-> CASE state[i] = Candidate -> <<votesGranted[i]>>
                          [] state[i] = Leader -> <<matchIndex[i]>>
                          [] OTHER -> <<>>]>>

\* Replaces CommittedIsDurableInv: the majority need not include the leader.
CommittedOnMajorityInv ==
    \A i \in Server : {j \in Server : IsPrefix(Committed(i), disk[j].log)} \in Quorum(Server)

-----------------------------------------------------------------------------
\* Wrong variants of our rules, for the controls

HasAnyEntry(i, m) == m.mcommitIndex <= Len(log[i])

Always(i) == TRUE

ForgetVoteToo(i) ==
    /\ i \in following
    /\ following' = following \ {i}
    /\ votedFor' = [votedFor EXCEPT ![i] = Nil]
    /\ UNCHANGED <<messageVars, currentTerm, state, logVars, otherVars, diskVars>>
=============================================================================
