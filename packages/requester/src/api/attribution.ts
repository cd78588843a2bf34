import type { NodeId } from '@askee/core'

/** How a published record may identify a volunteer. The two permissions are independent; without either, it stays anonymous. */
export interface Attribution {
  /** The name under which the volunteer wants to be thanked: one line of untrusted text. It does not permit the id. */
  readonly name: string | null
  /** Whether its terms permit its node id, and so its signed receipts, which contain the id. */
  readonly mayShowId: boolean
}

export interface Attributions {
  /** What the volunteer permits now. O(1). @throws AskeeError `compute/stopped` */
  of(node: NodeId): Attribution
  /**
   * Stores the volunteer's choice of a name, or its withdrawal, unless a later choice is stored.
   * @returns the sequence number of the choice that is now stored
   * @throws AskeeError `compute/enough-nodes`, `compute/stopped`
   */
  setName(node: NodeId, choice: { readonly name: string | null; readonly sequence: number }): number
}
