-------------------------- MODULE ReplicationTrace --------------------------
\* Checks a real requester's trace against Replication. One trace is one task. A killed requester resumes from its
\* journal, and steps that it never reported are not in the trace. An invalid trace deadlocks before the offending
\* event.
EXTENDS Replication, Traces

VARIABLES traceIndex, at

Trace == Traces[traceIndex]

Replay ==
  LET event == Trace[at].event
      n == Trace[at].node
      a == Trace[at].answer
  IN CASE event = "offered"     -> Offer(n)
       [] event = "departed"    -> Depart(n)
       [] event = "assigned"    -> Assign(n)
       [] event = "committed"   -> Commit(n, a)
       [] event = "revealed"    -> Reveal(n, a)
       [] event = "lost"        -> Lose(n)
       [] event = "missed"      -> Miss(n)
       [] event = "returned"    -> Return(n)
       [] event = "accepted"    -> Accept(a)
       [] event = "undecidable" -> GiveUp
       [] event = "accused"     -> Accuse(n)
       [] event = "restarted"   -> UNCHANGED vars

TraceNext ==
  /\ UNCHANGED traceIndex
  /\ IF at > Len(Trace) THEN UNCHANGED <<vars, at>> ELSE at' = at + 1 /\ Replay

TraceSpec == Init /\ traceIndex \in 1..Len(Traces) /\ at = 1 /\ [][TraceNext]_<<vars, traceIndex, at>>
=============================================================================
