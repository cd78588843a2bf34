---------------------------- MODULE GovernorTrace ----------------------------
\* Checks a real governor's decisions against Governor. An invalid trace deadlocks before the offending event.
EXTENDS Governor, Traces

VARIABLES traceIndex, at

Trace == Traces[traceIndex]

Replay ==
  LET event == Trace[at].event
  IN /\ CASE event = "paused"   -> Pause
          [] event = "finish"   -> Finish
          [] event = "anyway"   -> RunAnyway
          [] event = "resumed"  -> Resume
          [] event = "lapsed"   -> ExpireOverride
          [] event = "reported" -> Report(Trace[at].source, Trace[at].act)
          [] event = "begun"    -> Begin
          [] event = "ended"    -> End
          [] event = "killed"   -> Kill
     \* The field is empty for all but the last of several simultaneous events.
     /\ Trace[at].admitted \in {"", admitted'}

TraceNext ==
  /\ UNCHANGED traceIndex
  /\ IF at > Len(Trace) THEN UNCHANGED <<vars, at>> ELSE at' = at + 1 /\ Replay

TraceSpec == Init /\ traceIndex \in 1..Len(Traces) /\ at = 1 /\ [][TraceNext]_<<vars, traceIndex, at>>
=============================================================================
