/** The usage of a relay. */
export interface RelayStats {
  readonly reservations: number
}
