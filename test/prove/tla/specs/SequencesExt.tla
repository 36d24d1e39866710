---------------------------- MODULE SequencesExt ----------------------------
\* Stands in for the community module, which TLC's Maven artifact lacks.
LOCAL INSTANCE Integers
LOCAL INSTANCE Sequences
LOCAL INSTANCE FiniteSetsExt

IsPrefix(part, whole) == Len(part) <= Len(whole) /\ part = SubSeq(whole, 1, Len(part))

\* The last position in from..to whose element passes the test, or 0.
SelectLastInSubSeq(sequence, from, to, Test(_)) ==
    Max({0} \union {k \in from..to : Test(sequence[k])})
=============================================================================
