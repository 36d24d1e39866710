---------------------------- MODULE QuorateTrace ----------------------------
\* Replays the traces of the generated module Traces, each from its own initial state. Every line
\* is a step of the specification or compares a member with it, so a trace stops at the first line
\* that the specification cannot follow. Members are numbers; trace.ts describes the lines.
EXTENDS Quorate, Traces

VARIABLES trace, position

line == Traces[trace].lines[position]

TraceServer == 1..MemberCount

TraceInit ==
    /\ trace \in DOMAIN Traces
    /\ position = 1
    /\ LET founders == 1..Traces[trace].founders
           Initially(founder, other) == [i \in Server |-> IF i \in founders THEN founder ELSE other]
           Voters(voters) == [jointConfig |-> <<voters, {}>>, learners |-> {}]
           Founding(k) ==
               [term |-> 1, type |-> ConfigEntry, value |-> [newconf |-> 1..k, learners |-> {}]]
       IN /\ currentTerm = Initially(1, 0)
          /\ log = Initially([k \in founders |-> Founding(k)], <<>>)
          /\ commitIndex = Initially(Traces[trace].commit, 0)
          /\ config = Initially(Voters(founders), Voters({}))
    /\ state = [i \in Server |-> Follower]
    /\ votedFor = [i \in Server |-> Nil]
    /\ reconfigCount = 0
    /\ InitMessageVars /\ InitCandidateVars /\ InitLeaderVars /\ InitQuorate

-----------------------------------------------------------------------------
\* Messages

\* A message as it appears in a line.
Summary(m) ==
    LET As(kind, fields) == <<kind, m.msource, m.mdest, m.mterm>> \o fields
    IN CASE m.mtype = AppendEntriesRequest ->
              As(m.msubtype, <<m.mprevLogIndex, m.mprevLogTerm, Len(m.mentries), m.mcommitIndex>>)
         [] m.mtype = AppendEntriesResponse ->
              IF m.msuccess THEN As("accept", <<m.mmatchIndex>>) ELSE As("reject", <<>>)
         [] m.mtype = RequestVoteRequest -> As("vote", <<m.mlastLogIndex, m.mlastLogTerm>>)
         [] "mcommitTerm" \in DOMAIN m -> As("refuse", <<m.mcommitIndex, m.mcommitTerm>>)
         [] OTHER -> As(IF m.mvoteGranted THEN "grant" ELSE "refuse", <<>>)

Between(bag, from, to, term) ==
    {m \in DOMAIN bag : m.mterm = term /\ m.mdest = to /\ m.msource = from}

Matching(bag, summary) ==
    {m \in Between(bag, summary[2], summary[3], summary[4]) : Summary(m) = summary}

Creates(summary) ==
    \E m \in Matching(pendingMessages', summary) : pendingMessages'[m] > CopiesIn(m, pendingMessages)

SendStep(summary) ==
    LET kind == summary[1]
        i == summary[2]
        j == summary[3]
        next == summary[5] + 1
    IN /\ CASE kind = "app" -> Etcd(AppendEntries(i, j, <<next, next + summary[7]>>))
            [] kind = "heartbeat" -> Etcd(Heartbeat(i, j))
            [] kind = "snapshot" -> Etcd(SendSnapshot(i, j, summary[7]))
            [] kind \in {"vote", "grant"} -> Etcd(RequestVote(i, j))
            [] kind = "refuse" -> Refuse(i, j)
            [] kind = "accept" -> IF i = j THEN Etcd(AppendEntriesToSelf(i)) ELSE Acknowledge(i, j)
       /\ Creates(summary)

-----------------------------------------------------------------------------
\* Lines

IsState(i, term, vote, role, last, lastTerm, commit, members, matches) ==
    /\ <<currentTerm[i], votedFor[i], state[i]>> = <<term, vote, role>>
    /\ <<Len(log[i]), LastTerm(log[i]), commitIndex[i]>> = <<last, lastTerm, commit>>
    \* The specification keeps a promoted member among the learners.
    /\ members # <<>> => members = <<GetConfig(i), GetLearners(i) \ GetConfig(i)>>
    /\ \A k \in DOMAIN matches : matchIndex[i][matches[k][1]] = matches[k][2]

\* The disk holds the member's whole state after this write, whose entries follow the first `kept`.
IsWhole(i, term, vote, commit, kept, count) ==
    /\ <<currentTerm[i], votedFor[i], commitIndex[i]>> = <<term, vote, commit>>
    /\ kept + count = Len(log[i])
    /\ IsPrefix(SubSeq(log[i], 1, kept), disk[i].log)

Step ==
    LET name == line[1]
        i == line[2]
        named == Matching(messages, line[2])
        fromPeer == Between(messages, line[3], i, line[4])
    IN CASE name = "State" ->
              /\ IsState(i, line[3], line[4], line[5], line[6], line[7], line[8], line[9], line[10])
              /\ UNCHANGED allVars
         [] name = "Send" -> SendStep(line[2])
         [] name = "Release" -> \E m \in Matching(pendingMessages, line[2]) : Release(m)
         [] name = "BeginWrite" ->
              IsWhole(i, line[3], line[4], line[5], line[6], line[7]) /\ BeginWrite(i)
         [] name = "FinishWrite" -> FinishWrite(i)
         [] name = "Propose" -> Etcd(ClientRequest(i, 0))
         [] name = "Commit" -> Etcd(AdvanceCommitIndex(i))
         [] name = "Campaign" -> Etcd(Timeout(i))
         [] name = "Lead" -> Lead(i)
         [] name = "StepDown" -> Etcd(StepDownToFollower(i))
         [] name = "UpdateTerm" -> \E m \in fromPeer : Etcd(UpdateTerm(i, line[3], m))
         [] name = "Follow" -> \E m \in fromPeer : Follow(m)
         [] name = "ForgetLeader" -> ForgetLeader(i)
         [] name = "LearnCommit" -> \E m \in named : LearnCommit(m)
         [] name = "FirstCommit" -> \E m \in named : FirstCommit(m)
         [] name = "Install" -> \E m \in named : Install(m)
         [] name = "add-voter" -> Etcd(AddNewServer(i, line[3]))
         [] name = "add-learner" -> Etcd(AddLearner(i, line[3]))
         [] name = "remove" -> Etcd(DeleteServer(i, line[3]))
         [] name = "ApplyChange" -> Etcd(ApplySimpleConfChange(i))
         [] name = "ForgetChange" -> ForgetChange(i)
         [] name = "Start" -> Crash(i, line[3])

Advance == position' = position + 1

\* The network keeps a copy, because the message may arrive again. The specification consumes a
\* message in the last of several steps: it truncates a log one entry at a time, for example.
ReceiveStep ==
    \E m \in Matching(messages, line[2]) :
        IF messages[m] = 1 THEN Etcd(DuplicateMessage(m)) /\ UNCHANGED position
        ELSE /\ Deliver(m)
             /\ IF messages'[m] = messages[m] THEN UNCHANGED position
                ELSE Advance /\ (line[3] # <<>> => Creates(line[3]))

Holds(name, invariant) == IF invariant THEN TRUE ELSE ~PrintT(<<"violated", trace, name>>)

\* An invariant of TLC would stop all traces, so a violation only refuses the step.
KeepsInvariants ==
    /\ state' # state => Holds("MoreThanOneLeaderInv", MoreThanOneLeaderInv')
    /\ commitIndex' # commitIndex => Holds("LogInv", LogInv')
    /\ log' # log => Holds("LogMatchingInv", LogMatchingInv')
    /\ <<state, log>>' # <<state, log>> => Holds("ElectionSafetyInv", ElectionSafetyInv')

TraceNext ==
    /\ position <= Len(Traces[trace].lines)
    /\ IF line[1] = "Receive" THEN ReceiveStep ELSE Step /\ Advance
    /\ UNCHANGED trace
    /\ KeepsInvariants
    /\ position' > position => PrintT(<<"consumed", trace, position>>)
=============================================================================
