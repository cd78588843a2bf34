--------------------------- MODULE FragmentsTrace ---------------------------
\* Checks a real owner and real holders against Fragments. After each event the trace records who stores the fragment
\* and what a search finds. An invalid trace deadlocks before the offending event.
EXTENDS Fragments, Traces

VARIABLES traceIndex, at

Trace == Traces[traceIndex]

Replay ==
  LET event == Trace[at].event
      h == Trace[at].holder
  IN CASE event = "refreshed" -> Refresh
       [] event = "passed"    -> PassTime
       [] event = "departed"  -> Depart(h)
       [] event = "arrived"   -> Arrive(h)
       [] event = "died"      -> Die
       [] event = "searched"  ->
            /\ {x \in Holders \ Liars : stored[x] # 0} = Trace[at].keepers
            /\ Trace[at].found \in Found
            /\ UNCHANGED vars

TraceNext ==
  /\ UNCHANGED traceIndex
  /\ IF at > Len(Trace) THEN UNCHANGED <<vars, at>> ELSE at' = at + 1 /\ Replay

TraceSpec == Init /\ traceIndex \in 1..Len(Traces) /\ at = 1 /\ [][TraceNext]_<<vars, traceIndex, at>>
=============================================================================
