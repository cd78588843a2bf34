------------------------------ MODULE Volunteer ------------------------------
\* A volunteer's machine as a whole: one consent and the governor, over the same tasks. The governor learns of the
\* consent's end later than the worker does.
EXTENDS Naturals, FiniteSets

CONSTANTS Kinds, MaxRenewals, Sources, Slots

VARIABLES
  phase, requested, terms, agreed, renewalsLeft, overdue, running,  \* consent variables
  override, objection, admitted                                     \* governor variables

consentVars == <<phase, requested, terms, agreed, renewalsLeft, overdue>>
governorVars == <<override, objection, admitted>>
vars == <<consentVars, running, governorVars>>

Tasks == Cardinality(running)
C == INSTANCE Consent
G == INSTANCE Governor WITH running <- Tasks

Init == C!Init /\ G!Init

\* User actions on the consent, and the passing of time.
ConsentStep ==
  /\ \/ \E kinds \in SUBSET Kinds :
          C!Invite(kinds) \/ C!Review(kinds) \/ C!Grant(kinds) \/ C!Renew(kinds)
     \/ C!Refuse \/ C!Suspend \/ C!Resume \/ C!Revoke \/ C!PassTime \/ C!Expire
  /\ UNCHANGED governorVars

\* Changes to the governor's override and objections.
GovernorStep ==
  /\ override' \in G!Overrides
  /\ objection' \in [Sources -> G!Actions]
  /\ objection'["consent"] = IF C!Open THEN "none" ELSE "stop"
  /\ admitted' = G!Admits(override', objection')
  /\ UNCHANGED <<consentVars, running>>

Begin(kind) ==
  /\ admitted = "all" /\ Tasks < Slots
  /\ kind \notin running
  /\ C!Begin(kind)
  /\ UNCHANGED governorVars

Finish(kind) ==
  /\ admitted \in {"all", "begun"}
  /\ C!Finish(kind)
  /\ UNCHANGED governorVars

Kill ==
  /\ admitted = "nothing" /\ running # {}
  /\ running' = {}
  /\ UNCHANGED <<consentVars, governorVars>>

Next == ConsentStep \/ GovernorStep \/ Kill \/ \E kind \in Kinds : Begin(kind) \/ Finish(kind)

Spec == Init /\ [][Next]_vars /\ WF_vars(Kill) /\ WF_vars(C!Expire /\ UNCHANGED governorVars)

-----------------------------------------------------------------------------
\* Safety

\* A task starts only if both the consent and the governor allow it.
StartNeedsConsentAndGovernor ==
  [][\A kind \in running' \ running : C!Open /\ kind \in terms /\ admitted = "all"]_vars

\* Work runs only while the consent is live, whatever the governor's state.
WorkRequiresConsent == C!WorkRequiresConsent

\* The governor's safety properties also hold in the composition.
GovernorInvariantsHold == G!PauseStopsWork /\ G!ProtectionsNotOverridden

\* Liveness

\* After a pause or the end of the consent, all tasks eventually stop.
WorkEventuallyStops == override = "pause" \/ phase \in C!Final ~> running = {} \/ (override # "pause" /\ phase \notin C!Final)
=============================================================================
