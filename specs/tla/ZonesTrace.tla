----------------------------- MODULE ZonesTrace -----------------------------
\* Checks a real trust store's trace against Zones. An invalid trace deadlocks before the offending event.
EXTENDS Zones, Traces

VARIABLES traceIndex, at

Trace == Traces[traceIndex]

Replay ==
  LET event == Trace[at].event
      n == Trace[at].node
  IN /\ CASE event = "agreed"    -> Agree(n)
          [] event = "dissented" -> Dissent(n, Trace[at].judges)
          [] event = "proven"    -> Equivocate(n)
          [] event = "passed"    -> PassTime(n)
     /\ zone'[n] = Trace[at].zone
     /\ accuser'[n] = Trace[at].word

TraceNext ==
  /\ UNCHANGED traceIndex
  /\ IF at > Len(Trace) THEN UNCHANGED <<vars, at>> ELSE at' = at + 1 /\ Replay

TraceSpec == Init /\ traceIndex \in 1..Len(Traces) /\ at = 1 /\ [][TraceNext]_<<vars, traceIndex, at>>
=============================================================================
