---------------------------- MODULE Replication ----------------------------
\* How the answer to one task is decided: leases, commitments, reveals and f+1 equal answers. The actions are named
\* after the events and effects in packages/requester/src/coordinator/state/events.ts.
EXTENDS Naturals, FiniteSets

CONSTANTS
  Nodes,
  Liars,     \* Byzantine nodes, which may send any answer at any time
  Reliable,  \* honest nodes that stay online and keep their consent
  F,         \* number of liars that the requester tolerates
  Answers    \* "right" and the wrong answers

VARIABLES
  willing,     \* nodes that are online with a live consent; a paused node counts while it holds leases
  lease,       \* each node's progress on the task
  commitment,  \* what each node committed to
  revealed,    \* what each node revealed
  outcome,     \* "open", "undecidable", or the accepted answer
  accused

vars == <<willing, lease, commitment, revealed, outcome, accused>>

Honest == Nodes \ Liars

Init ==
  /\ willing = {}
  /\ lease = [n \in Nodes |-> "none"]
  /\ commitment = [n \in Nodes |-> "nothing"]
  /\ revealed = [n \in Nodes |-> "nothing"]
  /\ outcome = "open"
  /\ accused = {}

InStage(stage) == {n \in Nodes : lease[n] = stage}
Votes(a) == {n \in InStage("revealed") : revealed[n] = a}

\* Whether nodes that committed but have not revealed could still contradict the result.
Contestable ==
  /\ InStage("committed") # {}
  /\ Cardinality(InStage("committed") \cup InStage("revealed")) > 2 * F + 1

Offer(n) ==
  /\ n \notin willing
  /\ willing' = willing \cup {n}
  /\ UNCHANGED <<lease, commitment, revealed, outcome, accused>>

\* The node goes offline or its consent ends. Its lease was withdrawn first.
Depart(n) ==
  /\ n \in willing \ Reliable
  /\ lease[n] # "live"
  /\ willing' = willing \ {n}
  /\ UNCHANGED <<lease, commitment, revealed, outcome, accused>>

Assign(n) ==
  /\ outcome = "open"
  /\ n \in willing \ accused
  /\ lease[n] = "none"
  /\ lease' = [lease EXCEPT ![n] = "live"]
  /\ UNCHANGED <<willing, commitment, revealed, outcome, accused>>

\* A node may also commit after it was considered away.
Commit(n, a) ==
  /\ lease[n] = "live" \/ (lease[n] = "away" /\ commitment[n] = "nothing")
  /\ n \in Liars \/ a = "right"
  /\ lease' = [lease EXCEPT ![n] = "committed"]
  /\ commitment' = [commitment EXCEPT ![n] = a]
  /\ UNCHANGED <<willing, revealed, outcome, accused>>

\* A reveal counts as a vote only if it matches the commitment.
Reveal(n, a) ==
  /\ lease[n] = "committed"
  /\ n \in Liars \/ a = commitment[n]
  /\ lease' = [lease EXCEPT ![n] = IF a = commitment[n] THEN "revealed" ELSE "broken"]
  /\ revealed' = [revealed EXCEPT ![n] = a]
  /\ UNCHANGED <<willing, commitment, outcome, accused>>

\* The node refused, failed, timed out or forgot the task, so it is reassigned.
Lose(n) ==
  /\ lease[n] \in {"live", "committed", "away"}
  /\ n \notin Reliable \/ outcome # "open"
  /\ lease' = [lease EXCEPT ![n] = "none"]
  /\ commitment' = [commitment EXCEPT ![n] = "nothing"]
  /\ UNCHANGED <<willing, revealed, outcome, accused>>

\* The node is unresponsive. The task is reassigned, but the node may still return with it.
Miss(n) ==
  /\ lease[n] \in {"live", "committed"}
  /\ n \notin Reliable
  /\ lease' = [lease EXCEPT ![n] = "away"]
  /\ UNCHANGED <<willing, commitment, revealed, outcome, accused>>

Return(n) ==
  /\ lease[n] = "away"
  /\ n \in willing
  /\ lease' = [lease EXCEPT ![n] = IF commitment[n] = "nothing" THEN "live" ELSE "committed"]
  /\ UNCHANGED <<willing, commitment, revealed, outcome, accused>>

Accept(a) ==
  /\ outcome = "open"
  /\ Cardinality(Votes(a)) > F
  /\ ~Contestable
  /\ \A b \in Answers \ {a} : Cardinality(Votes(b)) <= F
  /\ outcome' = a
  /\ UNCHANGED <<willing, lease, commitment, revealed, accused>>

\* The requester may give up at any time: on conflicting votes, at the deadline or by cancelling.
GiveUp ==
  /\ outcome = "open"
  /\ outcome' = "undecidable"
  /\ UNCHANGED <<willing, lease, commitment, revealed, accused>>

\* The node's own signature proves that it broke its commitment or was outvoted.
Accuse(n) ==
  /\ n \notin accused
  /\ \/ lease[n] = "broken"
     \/ outcome \in Answers /\ lease[n] = "revealed" /\ revealed[n] # outcome
  /\ accused' = accused \cup {n}
  /\ UNCHANGED <<willing, lease, commitment, revealed, outcome>>

Step(n) ==
  \/ Offer(n) \/ Depart(n) \/ Assign(n) \/ Accuse(n)
  \/ Lose(n) \/ Miss(n) \/ Return(n)
  \/ \E a \in Answers : Commit(n, a) \/ Reveal(n, a)

Decide == \E a \in Answers : Accept(a)

Next == GiveUp \/ Decide \/ \E n \in Nodes : Step(n)

\* Reliable nodes make progress, silent nodes lose their leases, and a decidable task is decided. The requester does
\* not give up before the deadline.
Fair ==
  /\ \A n \in Reliable : WF_vars(Step(n))
  /\ \A n \in Nodes \ Reliable : WF_vars(Lose(n))
  /\ SF_vars(Decide)

Spec == Init /\ [][Next]_vars
LiveSpec == Init /\ [][Next /\ ~GiveUp]_vars /\ Fair

-----------------------------------------------------------------------------
\* Safety

\* Nothing wrong is accepted.
NoWrongResult == outcome \in {"open", "undecidable", "right"}

\* Every accepted answer has f+1 nodes that committed to it and then revealed it.
AcceptedHasQuorum ==
  outcome \in Answers =>
    Cardinality({n \in Nodes : commitment[n] = outcome /\ revealed[n] = outcome}) > F

HonestNeverAccused == accused \subseteq Liars

\* Only willing nodes hold a live lease.
OnlyWillingNodesWork == InStage("live") \subseteq willing

DecidedOnce == [][outcome # "open" => outcome' = outcome]_vars

\* Liveness, provided that f+1 reliable nodes remain

Decided == <>(outcome = "right")
=============================================================================
