---------------------------- MODULE ConsentTrace ----------------------------
\* Checks a real agent's consent history and tasks against Consent. One trace is one consent. Each task is modelled as
\* its own kind, because the history does not record which kinds were allowed. An invalid trace deadlocks before the
\* offending event.
EXTENDS Consent, Traces

VARIABLES traceIndex, at

Trace == Traces[traceIndex]

Replay ==
  LET event == Trace[at].event
      task == Trace[at].task
  IN CASE event = "invited"   -> Invite(Kinds)
       [] event = "reviewed"  -> Review(Kinds)
       [] event = "granted"   -> Grant(Kinds)
       [] event = "refused"   -> Refuse
       [] event = "renewed"   -> Renew(Kinds)
       [] event = "suspended" -> Suspend
       [] event = "resumed"   -> Resume
       [] event = "revoked"   -> Revoke
       [] event = "late"      -> PassTime
       [] event = "expired"   -> Expire
       [] event = "begun"     -> Begin(task)
       [] event = "finished"  -> Finish(task)

TraceNext ==
  /\ UNCHANGED traceIndex
  /\ IF at > Len(Trace) THEN UNCHANGED <<vars, at>> ELSE at' = at + 1 /\ Replay

TraceSpec == Init /\ traceIndex \in 1..Len(Traces) /\ at = 1 /\ [][TraceNext]_<<vars, traceIndex, at>>
=============================================================================
