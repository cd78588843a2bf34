------------------------------ MODULE Admission ------------------------------
\* Who receives the inputs of a project with one private invitation. A removal takes effect before the coordinator has
\* taken the node's leases back, so every chunk of a transfer is checked.
EXTENDS Naturals, FiniteSets

CONSTANTS
  Nodes,
  Holders,      \* the nodes that know the invitation's secret
  Fleet,        \* the nodes with a valid certificate of the project's fleet
  Tasks,
  MaxMachines

VARIABLES
  mode,         \* "anyone", "invited", "approved" or "fleet"
  withdrawn,    \* whether the invitation was withdrawn
  joined,       \* the nodes that joined with the invitation
  decision,     \* for each node: "none", "approved" or "removed". A blocked node is removed for every later invitation too
  leases,       \* pairs of a node and a task
  received      \* the pair whose input was sent in the last step, if any

vars == <<mode, withdrawn, joined, decision, leases, received>>

Modes == {"anyone", "invited", "approved", "fleet"}

Admitted(n) ==
  \/ decision[n] = "approved"
  \/ decision[n] = "none" /\ (mode = "anyone" \/ (mode = "invited" /\ n \in joined) \/ (mode = "fleet" /\ n \in Fleet))

Init ==
  /\ mode \in Modes /\ withdrawn = FALSE /\ joined = {} /\ leases = {} /\ received = {}
  /\ decision = [n \in Nodes |-> "none"]

SetMode(m) ==
  /\ mode' = m /\ received' = {}
  /\ UNCHANGED <<withdrawn, joined, decision, leases>>

Withdraw ==
  /\ withdrawn' = TRUE /\ received' = {}
  /\ UNCHANGED <<mode, joined, decision, leases>>

\* A proof names its node, so any node can replay the proof of a holder, and only that holder's own counts.
Join(n, prover) ==
  /\ prover \in Holders /\ prover = n
  /\ ~withdrawn
  /\ Cardinality(joined) < MaxMachines
  /\ decision[n] # "removed"
  /\ joined' = joined \cup {n} /\ received' = {}
  /\ UNCHANGED <<mode, withdrawn, decision, leases>>

Decide(n, d) ==
  /\ decision' = [decision EXCEPT ![n] = d] /\ received' = {}
  /\ UNCHANGED <<mode, withdrawn, joined, leases>>

Assign(n, t) ==
  /\ Admitted(n) /\ leases = {}
  /\ leases' = {<<n, t>>} /\ received' = {}
  /\ UNCHANGED <<mode, withdrawn, joined, decision>>

Settle ==
  /\ leases' = {} /\ received' = {}
  /\ UNCHANGED <<mode, withdrawn, joined, decision>>

SendChunk(n, t) ==
  /\ Admitted(n)
  /\ <<n, t>> \in leases
  /\ received' = {<<n, t>>}
  /\ UNCHANGED <<mode, withdrawn, joined, decision, leases>>

Next ==
  \/ Withdraw \/ Settle
  \/ \E m \in Modes : SetMode(m)
  \/ \E n \in Nodes :
       \/ \E prover \in Nodes : Join(n, prover)
       \/ \E d \in {"approved", "removed"} : Decide(n, d)
       \/ \E t \in Tasks : Assign(n, t) \/ SendChunk(n, t)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
\* Safety

\* In a project that is not open, a node without a secret, a certificate or an approval receives nothing.
UnknownNodesGetNothing ==
  \A pair \in received : mode = "anyone" \/ pair[1] \in Holders \cup Fleet \/ decision[pair[1]] = "approved"

\* A removed node receives nothing, even for a lease that it still holds.
RemovalIsImmediate == \A pair \in received : decision[pair[1]] # "removed"

\* A node receives only the inputs of its own leases.
NeedToKnow == received \subseteq leases

InvitationIsLimited == Cardinality(joined) <= MaxMachines

WithdrawalStopsJoins == [][withdrawn => joined' = joined]_vars
=============================================================================
