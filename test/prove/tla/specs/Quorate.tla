------------------------------ MODULE Quorate ------------------------------
\* The rules that Quorate adds to etcd's specification of Raft. BeginWrite, FinishWrite, Release
\* and Crash replace its Ready and Restart, in which a write takes no time. All its other actions
\* are used as they are, through Etcd.
EXTENDS etcdraft

VARIABLES
    disk,       \* Each member's durable term, vote, log and commit index.
    writing,    \* The disk after the write in flight. Equal to the disk if there is none.
    following   \* The members that know the leader of their term.

diskVars == <<disk, writing>>
allVars == <<vars, diskVars, following>>

\* These never change in an action of this module, unless the action says so.
otherVars == <<candidateVars, leaderVars, configVars, durableState>>

Memory(i) ==
    [term |-> currentTerm[i], vote |-> votedFor[i], log |-> log[i], commit |-> commitIndex[i]]

TermAt(i, index) == IF index \in DOMAIN log[i] THEN log[i][index].term ELSE 0

InitQuorate ==
    /\ InitDurableState
    /\ disk = [i \in Server |-> Memory(i)]
    /\ writing = disk
    /\ following = {}

Etcd(action) ==
    /\ action
    /\ following' = {i \in following : currentTerm'[i] = currentTerm[i]}
    /\ UNCHANGED diskVars

-----------------------------------------------------------------------------
\* Voting while writing (src/raft/raw-node.ts)

BeginWrite(i) ==
    /\ writing[i] = disk[i]
    /\ writing' = [writing EXCEPT ![i] = Memory(i)]
    /\ UNCHANGED <<vars, disk, following>>

FinishWrite(i) ==
    /\ disk' = [disk EXCEPT ![i] = writing[i]]
    /\ UNCHANGED <<vars, writing, following>>

\* A leader sends entries before it has written them. A candidate requests votes before it has
\* written its term, but only for a durable log. A response waits until its promise is durable.
MayLeave(m) ==
    LET i == m.msource
        hasTerm == disk[i].term = m.mterm
    IN /\ m.mterm = currentTerm[i]
       /\ CASE m.mtype = AppendEntriesRequest -> TRUE
            [] m.mtype = RequestVoteRequest ->
                   hasTerm \/ (disk[i].log = log[i] /\ writing[i].log = log[i])
            [] m.mtype = RequestVoteResponse ->
                   hasTerm /\ (m.mvoteGranted => disk[i].vote = m.mdest)
            [] m.mtype = AppendEntriesResponse ->
                   /\ hasTerm
                   /\ m.mmatchIndex <= Len(log[i])
                   /\ IsPrefix(SubSeq(log[i], 1, m.mmatchIndex), disk[i].log)

Release(m) ==
    /\ MayLeave(m)
    /\ pendingMessages' = WithoutMessage(m, pendingMessages)
    /\ messages' = WithMessage(m, messages)
    /\ UNCHANGED <<serverVars, logVars, otherVars, diskVars, following>>

\* The others' votes can arrive first, so a candidate waits for its own, which is then durable.
MayLead(i) == i \in votesGranted[i]
Lead(i) == MayLead(i) /\ Etcd(BecomeLeader(i))

\* The write in flight survives whole or not at all. The state machine's checkpoint may have a
\* higher commit index than the log.
Crash(i, commit) ==
    \E saved \in {disk[i], writing[i]} :
        /\ commit \in saved.commit..commitIndex[i]
        /\ IsPrefix(SubSeq(log[i], 1, commit), saved.log)
        /\ disk' = [disk EXCEPT ![i] = [saved EXCEPT !.commit = commit]]
        /\ writing' = [writing EXCEPT ![i] = disk'[i]]
        /\ currentTerm' = [currentTerm EXCEPT ![i] = saved.term]
        /\ votedFor' = [votedFor EXCEPT ![i] = saved.vote]
        /\ log' = [log EXCEPT ![i] = saved.log]
        /\ commitIndex' = [commitIndex EXCEPT ![i] = commit]
        /\ state' = [state EXCEPT ![i] = Follower]
        /\ following' = following \ {i}
        /\ pendingMessages' = ClearPendingMessages(i)
        /\ UNCHANGED <<messages, otherVars>>

-----------------------------------------------------------------------------
\* The vote after a leader's process has exited (src/raft/lost-leader.ts, votes.ts)

Follow(m) ==
    /\ m.mtype = AppendEntriesRequest
    /\ m.mterm = currentTerm[m.mdest]
    /\ state[m.mdest] = Follower
    /\ following' = following \union {m.mdest}
    /\ UNCHANGED <<vars, diskVars>>

\* A member casts no new vote in a term whose leader it knows.
Deliver(m) ==
    /\ Etcd(Receive(m))
    /\ m.mdest \in following' => votedFor' = votedFor

\* The evidence may be wrong, so this can happen at any time. The member keeps its term and vote.
ForgetLeader(i) ==
    /\ i \in following
    /\ following' = following \ {i}
    /\ UNCHANGED <<vars, diskVars>>

-----------------------------------------------------------------------------
\* The commit index in a refused vote (src/raft/votes.ts, step-candidate.ts)

\* Pre-votes are refused in the same way, so a refusal needs no request.
Refuse(i, j) ==
    /\ Send([mtype |-> RequestVoteResponse, mterm |-> currentTerm[i], mvoteGranted |-> FALSE,
             mcommitIndex |-> commitIndex[i], mcommitTerm |-> TermAt(i, commitIndex[i]),
             msource |-> i, mdest |-> j])
    /\ UNCHANGED <<messages, serverVars, logVars, otherVars, diskVars, following>>

HasCommittedEntry(i, m) == TermAt(i, m.mcommitIndex) = m.mcommitTerm

LearnCommit(m) ==
    LET i == m.mdest
    IN /\ "mcommitTerm" \in DOMAIN m
       /\ m.mterm = currentTerm[i]
       /\ state[i] # Leader
       /\ m.mcommitIndex > commitIndex[i]
       /\ HasCommittedEntry(i, m)
       /\ CommitTo(i, m.mcommitIndex)
       /\ UNCHANGED <<messageVars, serverVars, log, otherVars, diskVars, following>>

-----------------------------------------------------------------------------
\* Steps that etcd's Raft takes too, but its specification lacks

\* The specification's follower ignores a snapshot unless its commit index is 0. Installing takes
\* time, so the term may have moved on since the snapshot arrived.
Install(m) ==
    LET i == m.mdest
        last == Len(m.mentries)
    IN /\ m.mtype = AppendEntriesRequest /\ m.msubtype = "snapshot"
       /\ m.mterm <= currentTerm[i]
       /\ state[i] = Follower
       /\ last > commitIndex[i]
       /\ CommitTo(i, last)
       /\ IF IsPrefix(m.mentries, log[i]) THEN UNCHANGED <<log, diskVars>>
          ELSE /\ writing[i] = disk[i] /\ disk[i].term >= m.mterm
               /\ log' = [log EXCEPT ![i] = m.mentries]
               /\ disk' = [disk EXCEPT ![i].log = m.mentries, ![i].commit = last]
               /\ writing' = [writing EXCEPT ![i] = disk'[i]]
       /\ UNCHANGED <<messageVars, serverVars, otherVars, following>>

\* The response to a snapshot goes to the current leader, which has all committed entries.
Acknowledge(i, j) ==
    /\ i \in following
    /\ Send([mtype |-> AppendEntriesResponse, msubtype |-> "app", mterm |-> currentTerm[i],
             msuccess |-> TRUE, mmatchIndex |-> commitIndex[i], msource |-> i, mdest |-> j])
    /\ UNCHANGED <<messages, serverVars, logVars, otherVars, diskVars, following>>

\* The specification's follower ignores a heartbeat's commit index while its own is 0.
FirstCommit(m) ==
    LET i == m.mdest
    IN /\ m.mtype = AppendEntriesRequest /\ m.msubtype = "heartbeat"
       /\ m.mterm = currentTerm[i]
       /\ state[i] = Follower
       /\ commitIndex[i] = 0
       /\ CommitTo(i, m.mcommitIndex)
       /\ UNCHANGED <<messageVars, serverVars, log, otherVars, diskVars, following>>

\* The specification's leader keeps its pending membership change after it has stepped down, and
\* accepts no other when it leads again.
ForgetChange(i) ==
    /\ state[i] # Leader
    /\ pendingConfChangeIndex' = [pendingConfChangeIndex EXCEPT ![i] = 0]
    /\ UNCHANGED <<messageVars, serverVars, logVars, candidateVars, matchIndex, configVars,
                   durableState, diskVars, following>>
=============================================================================
