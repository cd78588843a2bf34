------------------------------ MODULE Consent ------------------------------
\* The life cycle of one consent and of the work under it. The actions are named after those in
\* packages/consent/src/life/state.ts. Begin and Finish belong to the worker, and PassTime to the clock.
EXTENDS Naturals

CONSTANTS
  Kinds,       \* kinds of work that can be requested
  MaxRenewals  \* maximum number of renewals that the user allows

VARIABLES
  phase,         \* the consent's phase, as in the code
  requested,     \* kinds of work that were requested
  terms,         \* kinds shown to the user, and later the kinds that are allowed
  agreed,        \* kinds in the text that the user agreed to
  renewalsLeft,  \* remaining renewals
  overdue,       \* whether the expiry time has passed
  running        \* kinds of the running tasks

vars == <<phase, requested, terms, agreed, renewalsLeft, overdue, running>>

Offered == {"invited", "reviewed"}
Live  == {"granted", "renewed"}
Given == Live \cup {"suspended"}
Final == {"refused", "revoked", "expired"}

Init ==
  /\ phase = "unknown"
  /\ requested = {}
  /\ terms = {}
  /\ agreed = {}
  /\ renewalsLeft = MaxRenewals
  /\ overdue = FALSE
  /\ running = {}

Open == phase \in Live /\ ~overdue

Invite(kinds) ==
  /\ phase = "unknown"
  /\ phase' = "invited"
  /\ requested' = kinds
  /\ UNCHANGED <<terms, agreed, renewalsLeft, overdue, running>>

\* The user may narrow the terms any number of times.
Review(shown) ==
  /\ phase \in Offered /\ ~overdue
  /\ shown \subseteq requested
  /\ phase' = "reviewed"
  /\ terms' = shown
  /\ UNCHANGED <<requested, agreed, renewalsLeft, overdue, running>>

\* The user agrees to a text, possibly one that was shown earlier.
Grant(text) ==
  /\ phase = "reviewed" /\ ~overdue
  /\ text = terms
  /\ phase' = "granted"
  /\ agreed' = text
  /\ UNCHANGED <<requested, terms, renewalsLeft, overdue, running>>

Refuse ==
  /\ phase \in Offered
  /\ phase' = "refused"
  /\ UNCHANGED <<requested, terms, agreed, renewalsLeft, overdue, running>>

Renew(narrowed) ==
  /\ Open /\ renewalsLeft > 0
  /\ narrowed \subseteq terms
  /\ phase' = "renewed"
  /\ terms' = narrowed
  /\ renewalsLeft' = renewalsLeft - 1
  /\ UNCHANGED <<requested, agreed, overdue, running>>

Suspend ==
  /\ Open
  /\ phase' = "suspended"
  /\ running' = {}
  /\ UNCHANGED <<requested, terms, agreed, renewalsLeft, overdue>>

Resume ==
  /\ phase = "suspended" /\ ~overdue
  /\ phase' = IF renewalsLeft = MaxRenewals THEN "granted" ELSE "renewed"
  /\ UNCHANGED <<requested, terms, agreed, renewalsLeft, overdue, running>>

Revoke ==
  /\ phase \in Given
  /\ phase' = "revoked"
  /\ running' = {}
  /\ UNCHANGED <<requested, terms, agreed, renewalsLeft, overdue>>

PassTime ==
  /\ phase \in Offered \cup Given /\ ~overdue
  /\ overdue' = TRUE
  /\ UNCHANGED <<phase, requested, terms, agreed, renewalsLeft, running>>

\* The agent checks for expiry every second.
Expire ==
  /\ phase \in Offered \cup Given /\ overdue
  /\ phase' = "expired"
  /\ running' = {}
  /\ UNCHANGED <<requested, terms, agreed, renewalsLeft, overdue>>

Begin(kind) ==
  /\ Open
  /\ kind \in terms
  /\ running' = running \cup {kind}
  /\ UNCHANGED <<phase, requested, terms, agreed, renewalsLeft, overdue>>

Finish(kind) ==
  /\ kind \in running
  /\ running' = running \ {kind}
  /\ UNCHANGED <<phase, requested, terms, agreed, renewalsLeft, overdue>>

Next ==
  \/ \E kinds \in SUBSET Kinds : Invite(kinds) \/ Review(kinds) \/ Grant(kinds) \/ Renew(kinds)
  \/ \E kind \in Kinds : Begin(kind) \/ Finish(kind)
  \/ Refuse \/ Suspend \/ Resume \/ Revoke \/ PassTime \/ Expire

\* Time passes and the agent checks for expiry. The user need not respond.
Spec == Init /\ [][Next]_vars /\ WF_vars(PassTime) /\ WF_vars(Expire)

-----------------------------------------------------------------------------
\* Safety

\* Work runs only while the consent is live.
WorkRequiresConsent == running # {} => phase \in Live

\* Only allowed kinds of work start, and none after the expiry time, even if the agent has not noticed the expiry yet.
StartsOnlyIfAllowed == [][running' \subseteq running \cup IF overdue THEN {} ELSE terms]_vars

\* Everything allowed was both requested and agreed to by the user.
AllowedWasAgreed == phase \in Given => terms \subseteq agreed \cap requested

\* A revoked, expired or refused consent stays so.
EndIsFinal == [][(phase \in Final) => phase' = phase]_vars

\* What is allowed never grows.
NeverWidens == [][(phase \in Given) => terms' \subseteq terms]_vars

\* Liveness

\* Every consent request is answered or expires.
RequestsResolve == phase \in Offered ~> phase \notin Offered

\* All work eventually stops after the expiry time.
WorkStopsAfterExpiry == overdue ~> running = {}
=============================================================================
