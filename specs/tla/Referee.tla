------------------------------ MODULE Referee ------------------------------
\* A campaign whose requester settles disagreements by computing tasks itself, with any number of liars. Leases and
\* commitments are those of Replication; here a node simply answers. The code is in
\* packages/requester/src/coordinator/verification/rules/ and review.ts. A probe is an Answer to a task that the requester has
\* computed. An overloaded referee (backlog.ts) is left out: OneHonestAnswerSuffices does not hold while volunteers settle
\* its disputes. So are runs beyond the budget. Accept allows more than the code, which needs further votes after collusion.
EXTENDS Naturals, FiniteSets

CONSTANTS
  Tasks,
  Nodes,
  Liars,   \* nodes that may give the same wrong answer, or the right one
  F,
  Budget   \* number of tasks that the requester may compute itself

VARIABLES
  answer,    \* each node's answer to each task
  outcome,   \* "open", "undecidable", or the answer that was delivered
  refereed,  \* tasks that the requester has computed
  accused,
  ended

vars == <<answer, outcome, refereed, accused, ended>>

Answers == {"right", "wrong"}

Init ==
  /\ answer = [t \in Tasks |-> [n \in Nodes |-> "nothing"]]
  /\ outcome = [t \in Tasks |-> "open"]
  /\ refereed = {}
  /\ accused = {}
  /\ ended = FALSE

Votes(t, a) == {n \in Nodes \ accused : answer[t][n] = a}

Against(t, a) == {n \in Nodes \ accused : answer[t][n] \in Answers \ {a}}

BudgetUsed == Cardinality(refereed) >= Budget

\* A majority overrules other answers only when the referee cannot, and only with a wide margin.
Unopposed(t, a) ==
  \/ Against(t, a) = {}
  \/ BudgetUsed /\ Cardinality(Votes(t, a)) >= Cardinality(Against(t, a)) + F + 2

\* Answers may come after the task was decided.
Answer(t, n, a) ==
  /\ answer[t][n] \in {"nothing", a}
  /\ n \in Liars \/ a = "right"
  /\ answer' = [answer EXCEPT ![t] = [answer[t] EXCEPT ![n] = a]]
  /\ UNCHANGED <<outcome, refereed, accused, ended>>

\* The requester computes a task, to settle a dispute or as an audit.
Compute(t) ==
  /\ outcome[t] = "open"
  /\ ~BudgetUsed
  /\ refereed' = refereed \cup {t}
  /\ UNCHANGED <<answer, outcome, accused, ended>>

Accept(t, a) ==
  /\ outcome[t] = "open"
  /\ IF t \in refereed THEN a = "right" ELSE Cardinality(Votes(t, a)) > F /\ Unopposed(t, a)
  /\ outcome' = [outcome EXCEPT ![t] = a]
  /\ UNCHANGED <<answer, refereed, accused, ended>>

Accuse(t, n) ==
  /\ t \in refereed /\ answer[t][n] = "wrong"
  /\ accused' = accused \cup {n}
  /\ UNCHANGED <<answer, outcome, refereed, ended>>

\* Bisection finds a step that the node signed and that the task does not take. It costs no whole task.
Bisect(t, n) ==
  /\ n \in Liars /\ answer[t][n] \in Answers
  /\ accused' = accused \cup {n}
  /\ UNCHANGED <<answer, outcome, refereed, ended>>

\* A delivered result is in doubt: a late answer differs, or a lie was proven elsewhere.
Reopen(t) ==
  /\ outcome[t] \in Answers
  /\ t \notin refereed
  /\ outcome' = [outcome EXCEPT ![t] = "open"]
  /\ UNCHANGED <<answer, refereed, accused, ended>>

GiveUp(t) ==
  /\ outcome[t] = "open"
  /\ outcome' = [outcome EXCEPT ![t] = "undecidable"]
  /\ UNCHANGED <<answer, refereed, accused, ended>>

\* Whether a delivered result needs no further computation.
Stands(t, a) ==
  /\ Unopposed(t, a)
  /\ Cardinality(Votes(t, a)) > F

\* Comparing with TRUE keeps TLC from branching on each disjunction, which is exponential in the number of tasks.
End ==
  /\ \A t \in Tasks : outcome[t] # "open"
  /\ \A t \in Tasks \ refereed : outcome[t] \in Answers => Stands(t, outcome[t]) = TRUE
  /\ ended' = TRUE
  /\ UNCHANGED <<answer, outcome, refereed, accused>>

Step(t) ==
  \/ Compute(t) \/ Reopen(t) \/ GiveUp(t)
  \/ \E a \in Answers : Accept(t, a)
  \/ \E n \in Nodes : Accuse(t, n) \/ Bisect(t, n) \/ \E a \in Answers : Answer(t, n, a)

Next == ~ended /\ (End \/ \E t \in Tasks : Step(t))

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
\* Safety, however many nodes lie

HonestNeverAccused == accused \subseteq Liars

\* A task that an honest node has answered gets no wrong result, provided that the budget lasts or the liars lack the margin.
OneHonestAnswerSuffices ==
  ended /\ (~BudgetUsed \/ Cardinality(Liars) <= F + 2) =>
    \A t \in Tasks : (\E n \in Nodes \ Liars : answer[t][n] = "right") => outcome[t] # "wrong"

\* A wrong result remains only if its f+1 liars were never caught.
NoResultRestsOnCaughtLiars ==
  ended => \A t \in Tasks : outcome[t] = "wrong" =>
    Cardinality({n \in Liars \ accused : answer[t][n] = "wrong"}) > F

BudgetKept == Cardinality(refereed) <= Budget

\* What the requester has computed itself is never wrong, and never withdrawn.
RefereeIsRight == \A t \in refereed : outcome[t] # "wrong"
RefereeIsFinal == [][\A t \in refereed : outcome[t] = "right" => outcome'[t] = "right"]_vars
=============================================================================
