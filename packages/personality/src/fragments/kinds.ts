import type { Milliseconds } from '@askee/core'

interface Kind {
  /** How long a holder stores the fragment after receiving it. */
  readonly lifetime: Milliseconds
  /** Target number of holders. */
  readonly copies: number
}

/** The lifetime and replication factor of each kind of fragment. */
export const FRAGMENT_KINDS = {
  /** The fragment that describes its owner's identity. It stays readable if three holders are offline or dishonest. */
  core: { lifetime: 3_600_000, copies: 5 },
  relationships: { lifetime: 300_000, copies: 3 },
  /** The fragment that describes what its owner is currently doing. */
  behavior: { lifetime: 30_000, copies: 2 },
} as const satisfies Record<string, Kind>

export type FragmentKind = keyof typeof FRAGMENT_KINDS
export const FRAGMENT_KIND_NAMES = Object.keys(FRAGMENT_KINDS) as [FragmentKind, ...FragmentKind[]]
