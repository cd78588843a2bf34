-------------------------------- MODULE Zones --------------------------------
\* Which nodes one requester trusts. The actions are named after the updates to the trust store in
\* packages/trust/src/trust-store.ts.
EXTENDS Naturals, FiniteSets

CONSTANTS
  Nodes,
  Liars,   \* nodes that may return wrong results and collude on them
  F,       \* F + 1 equal answers decide a task
  Needed,  \* consecutive correct results that make a node trusted
  Faults,  \* number of wrong results in the model
  Issuers,     \* other requesters, which publish zone notices
  Followed,    \* the issuers that this requester follows
  Slanderers,  \* the issuers that also name honest nodes
  Audits       \* passed audits that end a probation

VARIABLES
  zone,
  streak,   \* correct results since the last wrong one that still count
  accuser,  \* the node whose vote put each node in quarantine
  faults,   \* wrong results so far
  noticed,  \* the issuers whose notice about each node has arrived
  owed      \* the audits that each node must still pass

local == <<zone, streak, accuser, faults>>
gossip == <<noticed, owed>>
vars == <<zone, streak, accuser, faults, noticed, owed>>

Working == {"trusted", "monitored"}
MayWork(n) == zone[n] \in Working /\ owed[n] = 0
QuarantinedBy(w) == {n \in Nodes : zone[n] = "quarantined" /\ accuser[n] = w}

Init ==
  /\ zone = [n \in Nodes |-> "monitored"]
  /\ streak = [n \in Nodes |-> 0]
  /\ accuser = [n \in Nodes |-> "nobody"]
  /\ faults = 0
  /\ noticed = [n \in Nodes |-> {}]
  /\ owed = [n \in Nodes |-> 0]

\* Moves a node to a zone after a wrong result. If that excludes it from work, the nodes that it had put in quarantine
\* are released.
Demote(n, z, w) ==
  LET pardoned == IF z \in Working THEN {} ELSE QuarantinedBy(n) \ {n}
      Set(f, own, others) ==
        [m \in Nodes |-> IF m = n THEN own ELSE IF m \in pardoned THEN others ELSE f[m]]
  IN /\ zone' = Set(zone, z, "monitored")
     /\ accuser' = Set(accuser, w, "nobody")
     /\ streak' = Set(streak, 0, 0)
     /\ UNCHANGED gossip

\* The node's result matched the accepted one.
Agree(n) ==
  /\ zone[n] \in Working
  /\ streak' = [streak EXCEPT ![n] = IF @ < Needed THEN @ + 1 ELSE @]
  /\ \/ zone' = zone
     \/ streak'[n] = Needed /\ zone' = [zone EXCEPT ![n] = "trusted"]
  /\ UNCHANGED <<accuser, faults, noticed, owed>>

\* The node was outvoted. Only liars can outvote an honest node.
Dissent(n, judges) ==
  /\ faults < Faults
  /\ faults' = faults + 1
  /\ n \notin judges /\ Cardinality(judges) = F + 1
  /\ n \in Liars \/ judges \subseteq Liars
  /\ LET free == {j \in judges : QuarantinedBy(j) = {}}
     IN IF zone[n] \notin Working THEN Demote(n, zone[n], accuser[n])
        ELSE IF free = {} THEN Demote(n, "monitored", "nobody")
        ELSE \E j \in free : Demote(n, "quarantined", j)

\* The node signed two contradictory statements, or a result that a proof refutes. Any requester may have found it.
Equivocate(n) ==
  /\ n \in Liars
  /\ faults < Faults
  /\ faults' = faults + 1
  /\ Demote(n, "isolated", "nobody")

\* A quarantine ends, or trust expires without renewal. A node that was outvoted while isolated may stay excluded for
\* longer.
PassTime(n) ==
  /\ zone[n] # "monitored"
  /\ \/ zone' = [zone EXCEPT ![n] = "monitored"]
     \/ zone[n] = "isolated" /\ zone' = [zone EXCEPT ![n] = "quarantined"]
  /\ accuser' = [accuser EXCEPT ![n] = "nobody"]
  /\ streak' = [streak EXCEPT ![n] = 0]
  /\ UNCHANGED <<faults, noticed, owed>>

\* A notice arrives, by gossip or catch-up. A copy of a known notice changes nothing.
Notice(i, n) ==
  /\ n \in Liars \/ i \in Slanderers
  /\ i \notin noticed[n]
  /\ noticed' = [noticed EXCEPT ![n] = @ \cup {i}]
  /\ owed' = [owed EXCEPT ![n] = IF i \in Followed THEN Audits ELSE @]
  /\ UNCHANGED local

\* A node on probation answers a probe correctly. A liar can do so too.
PassAudit(n) ==
  /\ zone[n] \in Working /\ owed[n] > 0
  /\ owed' = [owed EXCEPT ![n] = @ - 1]
  /\ UNCHANGED <<zone, streak, accuser, faults, noticed>>

ExpireNotices(n) ==
  /\ owed[n] > 0
  /\ owed' = [owed EXCEPT ![n] = 0]
  /\ UNCHANGED <<zone, streak, accuser, faults, noticed>>

Outvoted(n) == \E judges \in SUBSET Nodes : Dissent(n, judges)
Next == \E n \in Nodes :
  \/ Agree(n) \/ Outvoted(n) \/ Equivocate(n) \/ PassTime(n)
  \/ PassAudit(n) \/ ExpireNotices(n) \/ \E i \in Issuers : Notice(i, n)

Spec == Init /\ [][Next]_vars /\ \A n \in Nodes : WF_vars((PassTime(n) /\ zone[n] \notin Working) \/ PassAudit(n))

-----------------------------------------------------------------------------
\* Safety

\* Only a node that contradicted itself is isolated, which no honest node does.
HonestNotIsolated == \A n \in Nodes : zone[n] = "isolated" => n \in Liars

\* Each accuser keeps at most one node in quarantine at a time.
OneQuarantinePerAccuser == \A w \in Nodes : Cardinality(QuarantinedBy(w)) <= 1

\* Colluding nodes exclude at most as many honest nodes as there are colluders.
ExclusionsBounded ==
  Cardinality({n \in Nodes \ Liars : zone[n] \notin Working}) <= Cardinality(Liars)

\* No number of slanderers costs an honest node its work, unless the user follows one of them.
SlanderIsHarmless == \A n \in Nodes \ Liars : owed[n] > 0 => noticed[n] \cap Followed # {}

\* A followed requester's notice stops the node's work at once.
FollowedNoticesBind ==
  [][\A n \in Nodes : (noticed'[n] \ noticed[n]) \cap Followed # {} => owed'[n] > 0]_vars

\* Trust is earned by work alone.
TrustIsEarned ==
  [][\A n \in Nodes : zone'[n] = "trusted" /\ zone[n] # "trusted" => streak'[n] = Needed]_vars

\* Liveness

\* Every excluded node eventually gets work again, even if no notice expires.
EventuallyReadmitted == \A n \in Nodes : ~MayWork(n) ~> MayWork(n)
=============================================================================
