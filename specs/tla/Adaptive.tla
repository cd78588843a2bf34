------------------------------ MODULE Adaptive ------------------------------
\* How an adaptive campaign provisionally accepts one trusted node's answers until other nodes have checked them.
\* Voting is modelled in Replication and assumed correct here. Implementation:
\* packages/requester/src/coordinator/verification/provisional.ts.
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
  Tasks,
  Provisional,        \* maximum number of unreplicated tasks at a time
  LiesIntermittently  \* whether the node lies intermittently, rather than always from some point on

VARIABLES
  stage,    \* the stage of each task
  answer,   \* the answer that the node committed to, per task
  order,    \* tasks in the order of the node's commitments
  outcome,  \* the result that the requester accepted, per task
  lying,    \* whether the node has started lying
  accused

vars == <<stage, answer, order, outcome, lying, accused>>

In(s) == {t \in Tasks : stage[t] = s}
Unreplicated == In("live") \cup In("committed") \cup In("provisional")

Init ==
  /\ stage = [t \in Tasks |-> "new"]
  /\ answer = [t \in Tasks |-> "none"]
  /\ order = <<>>
  /\ outcome = [t \in Tasks |-> "none"]
  /\ lying = FALSE
  /\ accused = FALSE

StartLying ==
  /\ ~lying
  /\ lying' = TRUE
  /\ UNCHANGED <<stage, answer, order, outcome, accused>>

Assign(t) ==
  /\ stage[t] = "new"
  /\ ~accused /\ Cardinality(Unreplicated) < Provisional
  /\ stage' = [stage EXCEPT ![t] = "live"]
  /\ UNCHANGED <<answer, order, outcome, lying, accused>>

\* The node also commits to replicated tasks, whenever their replication began.
Commit(t, a) ==
  /\ stage[t] \in {"live", "voting"} /\ answer[t] = "none"
  /\ LiesIntermittently \/ a = IF lying THEN "wrong" ELSE "right"
  /\ stage' = [stage EXCEPT ![t] = IF @ = "live" THEN "committed" ELSE @]
  /\ answer' = [answer EXCEPT ![t] = a]
  /\ order' = Append(order, t)
  /\ UNCHANGED <<outcome, lying, accused>>

\* The answer was not sampled for a check, so it is revealed and becomes provisional.
Reveal(t) ==
  /\ stage[t] = "committed"
  /\ stage' = [stage EXCEPT ![t] = "provisional"]
  /\ UNCHANGED <<answer, order, outcome, lying, accused>>

\* The task is replicated: it was sampled, or the node is late, has no later task or is no longer trusted.
Replicate(t) ==
  /\ stage[t] \in {"new", "live", "committed", "provisional"}
  /\ stage' = [stage EXCEPT ![t] = "voting"]
  /\ UNCHANGED <<answer, order, outcome, lying, accused>>

\* f+1 nodes agree, possibly including this node.
Decide(t) ==
  /\ stage[t] = "voting"
  /\ stage' = [stage EXCEPT ![t] = "decided"]
  /\ outcome' = [outcome EXCEPT ![t] = "right"]
  /\ accused' = (accused \/ answer[t] = "wrong")
  /\ UNCHANGED <<answer, order, lying>>

\* The node committed to u before t.
Earlier(u, t) == \E i, j \in 1..Len(order) : order[i] = u /\ order[j] = t /\ i < j

\* A provisional answer is accepted once a later answer of the node has been verified. The requester may wait for more
\* than one.
AcceptProvisional(t) ==
  /\ stage[t] = "provisional" /\ ~accused
  /\ \E u \in In("decided") : answer[u] = "right" /\ Earlier(t, u)
  /\ stage' = [stage EXCEPT ![t] = "taken"]
  /\ outcome' = [outcome EXCEPT ![t] = answer[t]]
  /\ UNCHANGED <<answer, order, lying, accused>>

Next ==
  \/ StartLying
  \/ \E t \in Tasks :
       Assign(t) \/ Reveal(t) \/ Replicate(t) \/ Decide(t) \/ AcceptProvisional(t) \/ \E a \in {"right", "wrong"} : Commit(t, a)

Spec == Init /\ [][Next]_vars /\ \A t \in Tasks : WF_vars(Replicate(t)) /\ WF_vars(Decide(t))

-----------------------------------------------------------------------------
\* Safety

\* A node that starts lying and keeps lying gets no wrong answer accepted.
NoWrongResult == \A t \in Tasks : outcome[t] \in {"none", "right"}

\* No more tasks are unreplicated than the researcher allowed.
UnreplicatedBounded == Cardinality(Unreplicated) <= Provisional

\* A provisional answer is not yet a result.
ProvisionalNotAccepted == \A t \in Unreplicated : outcome[t] = "none"

\* Liveness

AllDecided == <>(\A t \in Tasks : outcome[t] # "none")
=============================================================================
