------------------------------ MODULE Standing ------------------------------
\* One personality's standing in a closed project, while the personality is restored on other nodes. Announcements arrive
\* late, twice and in any order, and an audit may find a wrong result long after its node was retired.
EXTENDS Naturals, FiniteSets

CONSTANTS Nodes, MaxMoves

VARIABLES
  claims,       \* the announcements that the personality has signed: pairs of a node and the time of its consent
  known,        \* the announcement that the project has accepted last
  members,      \* the nodes that are admitted
  retired,
  quarantined,
  guilty        \* whether a wrong result was found that the researcher has not pardoned

vars == <<claims, known, members, retired, quarantined, guilty>>

Init ==
  /\ known = <<"a", 0>> /\ claims = {known} /\ members = {"a"}
  /\ retired = {} /\ quarantined = {} /\ guilty = FALSE

Restore(n) ==
  /\ Cardinality(claims) <= MaxMoves
  /\ claims' = claims \cup {<<n, Cardinality(claims)>>}
  /\ UNCHANGED <<known, members, retired, quarantined, guilty>>

Move(c) ==
  /\ c[1] # known[1] /\ c[2] > known[2]
  /\ known' = c
  /\ members' = (members \ {known[1]}) \cup {c[1]}
  /\ retired' = (retired \ {c[1]}) \cup {known[1]}
  /\ quarantined' = (quarantined \ {known[1]}) \cup (IF known[1] \in quarantined THEN {c[1]} ELSE {})
  /\ UNCHANGED <<claims, guilty>>

Accuse(n) ==
  /\ n \in members \cup retired
  /\ quarantined' = quarantined \cup {IF n \in retired THEN known[1] ELSE n}
  /\ guilty' = TRUE
  /\ UNCHANGED <<claims, known, members, retired>>

Readmit ==
  /\ quarantined' = quarantined \ members /\ guilty' = FALSE
  /\ UNCHANGED <<claims, known, members, retired>>

Next ==
  \/ Readmit
  \/ \E n \in Nodes : Restore(n) \/ Accuse(n)
  \/ \E c \in claims : Move(c)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
\* Safety

OnePlace == Cardinality(members) = 1

NoEscape == guilty => members \subseteq quarantined

\* A retired node works again only when the whole standing has moved back to it.
OldNodesAreRetired == members \cap retired = {}
=============================================================================
