------------------------------ MODULE Governor ------------------------------
\* Whether a machine works: the user's override, objections from other sources, and their effect on tasks. The actions
\* are named after the events in packages/idle/src/governor/state.ts. Begin, End and Kill belong to the worker.
EXTENDS Naturals

CONSTANTS
  Sources,  \* sources of objections other than the user
  Slots     \* maximum concurrent tasks

VARIABLES
  override,   \* the user's latest override
  objection,  \* the strictest action that each source requests
  admitted,   \* which work is permitted
  running     \* number of running tasks

vars == <<override, objection, admitted, running>>

Actions == {"none", "finish", "freeze", "stop"}

\* "run" is time-limited, and "finish anyway" inherits its remaining time.
Overrides == {"none", "pause", "finish", "finish anyway", "run"}

UserAction(w) ==
  CASE w = "pause" -> "stop"
    [] w \in {"finish", "finish anyway"} -> "finish"
    [] OTHER -> "none"

\* "Run anyway" ignores the rules, but no other source.
EffectiveSources(w) == IF w \in {"run", "finish anyway"} THEN Sources \ {"rules"} ELSE Sources

Admits(w, o) ==
  LET acts == {UserAction(w)} \cup {o[s] : s \in EffectiveSources(w)}
  IN CASE "stop" \in acts -> "nothing"
       [] "stop" \notin acts /\ "freeze" \in acts -> "frozen"
       [] acts = {"none", "finish"} \/ acts = {"finish"} -> "begun"
       [] OTHER -> "all"

Init ==
  /\ override = "none"
  /\ objection = [s \in Sources |-> "none"]
  /\ admitted = "all"
  /\ running = 0

SetOverride(w) ==
  /\ override' = w
  /\ admitted' = Admits(w, objection)
  /\ UNCHANGED <<objection, running>>

Pause == SetOverride("pause")
Finish == SetOverride(IF override \in {"run", "finish anyway"} THEN "finish anyway" ELSE "finish")
RunAnyway == SetOverride("run")
Resume == SetOverride("none")

\* A time-limited override expires.
ExpireOverride ==
  /\ override \in {"pause", "run", "finish anyway"}
  /\ SetOverride(IF override = "finish anyway" THEN "finish" ELSE "none")

Report(s, act) ==
  /\ objection' = [objection EXCEPT ![s] = act]
  /\ admitted' = Admits(override, objection')
  /\ UNCHANGED <<override, running>>

Begin ==
  /\ admitted = "all"
  /\ running < Slots
  /\ running' = running + 1
  /\ UNCHANGED <<override, objection, admitted>>

End ==
  /\ running > 0
  /\ admitted \in {"all", "begun"}
  /\ running' = running - 1
  /\ UNCHANGED <<override, objection, admitted>>

\* Tasks are killed when no work is permitted.
Kill ==
  /\ admitted = "nothing"
  /\ running > 0
  /\ running' = 0
  /\ UNCHANGED <<override, objection, admitted>>

Next ==
  \/ Pause \/ Finish \/ RunAnyway \/ Resume \/ ExpireOverride
  \/ \E s \in Sources, act \in Actions : Report(s, act)
  \/ Begin \/ End \/ Kill

Spec == Init /\ [][Next]_vars /\ WF_vars(Kill)

-----------------------------------------------------------------------------
\* Safety

\* A pause stops all work, regardless of other sources.
PauseStopsWork == override = "pause" => admitted = "nothing"

\* "Run anyway" overrides the rules and nothing else.
ProtectionsNotOverridden ==
  \A s \in Sources \ {"rules"} : objection[s] = "stop" => admitted = "nothing"

\* The machine works if nothing objects.
WorksWithoutObjection ==
  override \in {"none", "run"} /\ (\A s \in EffectiveSources(override) : objection[s] = "none") => admitted = "all"

\* No task starts while any source objects.
NoStartWhileObjected == [][running' > running => admitted = "all"]_vars

\* Frozen tasks neither start nor end.
FrozenTasksUnchanged == [][admitted = "frozen" => running' = running]_vars

\* Liveness

\* After a stop, eventually no task runs or work is permitted again.
StopKillsTasks == admitted = "nothing" ~> running = 0 \/ admitted # "nothing"
=============================================================================
