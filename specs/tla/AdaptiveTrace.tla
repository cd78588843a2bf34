---------------------------- MODULE AdaptiveTrace ----------------------------
\* Checks a real requester's trace against Adaptive. One trace holds the tasks assigned to one node in one campaign. An
\* invalid trace deadlocks before the offending event.
EXTENDS Adaptive, Traces

VARIABLES traceIndex, at

Trace == Traces[traceIndex]

Replay ==
  LET event == Trace[at].event
      t == Trace[at].task
  IN CASE event = "turned"    -> StartLying
       [] event = "assigned"  -> Assign(t)
       [] event = "committed" -> Commit(t, Trace[at].answer)
       [] event = "revealed"  -> Reveal(t)
       [] event = "checked"   -> Replicate(t)
       [] event = "decided"   -> Decide(t) /\ outcome'[t] = Trace[at].answer
       [] event = "taken"     -> AcceptProvisional(t) /\ outcome'[t] = Trace[at].answer

TraceNext ==
  /\ UNCHANGED traceIndex
  /\ IF at > Len(Trace) THEN UNCHANGED <<vars, at>> ELSE at' = at + 1 /\ Replay

TraceSpec == Init /\ traceIndex \in 1..Len(Traces) /\ at = 1 /\ [][TraceNext]_<<vars, traceIndex, at>>
=============================================================================
