import { type Digest, domainHash, utf8 } from '@askee/core'
import type { FaultKind } from '@askee/simulator/faults'

export interface FaultConfig {
  readonly kinds: readonly FaultKind[]
  /** Shared by all faulty nodes of a simulation, so that colluders agree without communicating. */
  readonly seed: number
}

/** Picks the fault to inject into the task with this input. It is deterministic, so a node's executor and mesh wrappers agree. */
export function faultForInput({ kinds, seed }: FaultConfig, input: Digest): FaultKind {
  const hash = domainHash('askee/simulate/fault', utf8(`${seed}`), utf8(input))
  return kinds[Number.parseInt(hash.slice(0, 8), 16) % kinds.length] as FaultKind
}

/** 32 bytes of fake output. */
export function createFakeOutput(salt: string, input: Digest): Uint8Array {
  return new Uint8Array(Buffer.from(domainHash('askee/simulate/lie', utf8(salt), utf8(input)), 'hex'))
}
