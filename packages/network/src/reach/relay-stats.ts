/** The usage of a relay. Totals count from the node's start. */
export interface RelayStats {
  /** Peers that can be reached through the relay. */
  readonly reservations: number
  /** Open connections between two peers. */
  readonly circuits: number
  readonly circuitsOpened: number
  /** Circuits that were refused because the relay carried too many. */
  readonly circuitsRefused: number
  /** Bytes forwarded, in both directions together. */
  readonly bytes: number
}
