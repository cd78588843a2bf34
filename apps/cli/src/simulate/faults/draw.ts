import { type Digest, domainHash, utf8 } from '@askee/core'
import type { FaultKind } from '@askee/simulator/faults'

export interface FaultConfig {
  readonly kinds: readonly FaultKind[]
  /** Shared by all faulty nodes of a simulation, so that colluders agree without communicating. */
  readonly seed: number
}

/**
 * Picks the fault to inject into the task with this input. The choice is deterministic, so that the node's faulty executor and
 * its faulty mesh pick the same fault.
 */
export function faultForInput(config: FaultConfig, input: Digest): FaultKind {
  const draw = Number.parseInt(
    domainHash('askee/simulate/fault', utf8(`${config.seed}`), utf8(input)).slice(0, 8),
    16,
  )
  return config.kinds[draw % config.kinds.length] as FaultKind
}

/** 32 bytes of fake output. */
export function createFakeOutput(salt: string, input: Digest): Uint8Array {
  return new Uint8Array(Buffer.from(domainHash('askee/simulate/lie', utf8(salt), utf8(input)), 'hex'))
}
