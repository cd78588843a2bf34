------------------------------ MODULE Fragments ------------------------------
\* One fragment of a personality and the nodes that store it: packages/personality. Every version is signed, so versions
\* cannot be forged.
EXTENDS Naturals, FiniteSets

CONSTANTS
  Holders,
  Liars,     \* holders that may return any version they ever received, or none
  Lifetime,  \* lifetime in ticks; the owner refreshes at half of it
  Versions   \* number of refreshes in the model

VARIABLES
  stored,        \* the version that each holder stores, or 0 for none
  age,           \* ticks since each holder received its version
  online,        \* holders that are reachable
  version,       \* the owner's newest version
  sinceRefresh,  \* ticks since the last refresh
  alive          \* whether the owner is running

vars == <<stored, age, online, version, sinceRefresh, alive>>

Init ==
  /\ stored = [h \in Holders |-> 0]
  /\ age = [h \in Holders |-> 0]
  /\ online = Holders
  /\ version = 0
  /\ sinceRefresh = 0
  /\ alive = TRUE

MayRefresh == alive /\ version < Versions
IsDue == MayRefresh /\ (version = 0 \/ 2 * sinceRefresh >= Lifetime)

\* The owner refreshes when due, and earlier whenever a holder leaves or joins.
Refresh ==
  /\ MayRefresh
  /\ version' = version + 1
  /\ sinceRefresh' = 0
  /\ stored' = [h \in Holders |-> IF h \in online THEN version' ELSE stored[h]]
  /\ age' = [h \in Holders |-> IF h \in online THEN 0 ELSE age[h]]
  /\ UNCHANGED <<online, alive>>

\* Holders erase expired fragments.
PassTime ==
  /\ ~IsDue
  /\ LET isExpired(h) == age[h] + 1 >= Lifetime
     IN /\ stored' = [h \in Holders |-> IF isExpired(h) THEN 0 ELSE stored[h]]
        /\ age' = [h \in Holders |-> IF stored[h] = 0 \/ isExpired(h) THEN 0 ELSE age[h] + 1]
  /\ sinceRefresh' = IF sinceRefresh < Lifetime THEN sinceRefresh + 1 ELSE sinceRefresh
  /\ UNCHANGED <<online, version, alive>>

\* A departing holder loses its fragment. It receives one again after it returns.
Depart(h) ==
  /\ h \in online
  /\ online' = online \ {h}
  /\ stored' = [stored EXCEPT ![h] = 0]
  /\ age' = [age EXCEPT ![h] = 0]
  /\ UNCHANGED <<version, sinceRefresh, alive>>

Arrive(h) ==
  /\ h \notin online
  /\ online' = online \cup {h}
  /\ UNCHANGED <<stored, age, version, sinceRefresh, alive>>

Die ==
  /\ alive
  /\ alive' = FALSE
  /\ UNCHANGED <<stored, age, online, version, sinceRefresh>>

Next ==
  \/ Refresh \/ PassTime \/ Die
  \/ \E h \in Holders : Depart(h) \/ Arrive(h)

Spec == Init /\ [][Next]_vars /\ WF_vars(PassTime)

-----------------------------------------------------------------------------
\* The results of querying all reachable holders. A liar's newest version counts too, because only signed versions are
\* accepted.

Max(S) == CHOOSE x \in S : \A y \in S : y <= x
Honest == {h \in online \ Liars : stored[h] # 0}
Newest == Max({stored[h] : h \in Honest} \cup {0})
Found == IF online \cap Liars = {} THEN {Newest} ELSE Newest..version

\* One honest holder is enough to find the newest version.
OneHonestHolderSuffices == Honest # {} => Found = {version}

\* No fragment is stored beyond its lifetime, whether or not the owner is running.
ErasedInTime == \A h \in Holders \ Liars : stored[h] # 0 => age[h] < Lifetime

\* While the owner is running, a reachable holder never loses its fragment.
StoredWhileOwnerAlive ==
  [][alive /\ version < Versions => \A h \in online' : stored[h] # 0 => stored'[h] # 0]_vars

\* Liveness

\* After the owner is gone, all its fragments are eventually erased.
EventuallyErased == ~alive ~> \A h \in Holders : stored[h] = 0
=============================================================================
