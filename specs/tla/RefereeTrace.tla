---------------------------- MODULE RefereeTrace ----------------------------
\* Checks a real requester's trace against Referee. One trace is one campaign. An invalid trace deadlocks before the
\* offending event.
EXTENDS Referee, Traces

VARIABLES traceIndex, at

Trace == Traces[traceIndex]

Replay ==
  LET event == Trace[at].event
      t == Trace[at].task
      n == Trace[at].node
      a == Trace[at].answer
  IN CASE event = "answered"    -> Answer(t, n, a)
       [] event = "computed"    -> Compute(t)
       [] event = "accepted"    -> Accept(t, a)
       [] event = "accused"     -> Accuse(t, n)
       [] event = "bisected"    -> Bisect(t, n)
       [] event = "reopened"    -> Reopen(t)
       [] event = "undecidable" -> GiveUp(t)
       [] event = "finished"    -> End

TraceNext ==
  /\ UNCHANGED traceIndex
  /\ IF at > Len(Trace) THEN UNCHANGED <<vars, at>> ELSE at' = at + 1 /\ Replay

TraceSpec == Init /\ traceIndex \in 1..Len(Traces) /\ at = 1 /\ [][TraceNext]_<<vars, traceIndex, at>>
=============================================================================
