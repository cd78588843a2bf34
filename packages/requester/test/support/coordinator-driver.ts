import type { ProtocolFeature } from '@askee/compute-protocol/features'
import { computeResultCommitment } from '@askee/compute-protocol/result'
import { type Digest, digestOf, type LeaseId, type NodeId, utf8 } from '@askee/core'
import { applyCoordinatorEvent, type CoordinatorStep } from '../../src/coordinator/machine.ts'
import {
  initialCoordinatorState,
  restoreState,
  type StateRecord,
  serializeStateRecords,
} from '../../src/coordinator/records.ts'
import type { CoordinatorEffect, CoordinatorEvent } from '../../src/coordinator/state/events.ts'
import {
  type CoordinatorConfig,
  type CoordinatorState,
  DEFAULT_COORDINATOR_POLICY,
} from '../../src/coordinator/state/state.ts'
import type { TaskRecord } from '../../src/coordinator/state/task.ts'
import type { EngineName, StateRecordKey } from '../../src/coordinator/state/types.ts'
import { runGeneratorToEnd } from '../../src/journal/generators.ts'
import { digestsForOutput, FAKE_DOCUMENT_DIGEST, TEST_COMMITMENT_NONCE } from './votes.ts'

export interface Lease {
  readonly lease: LeaseId
  readonly node: NodeId
  readonly task: number
}

type Timeless = CoordinatorEvent extends infer E ? (E extends unknown ? Omit<E, 'now'> : never) : never

/** Drives the coordinator with nodes that join, commit and reveal under a test's control. Maintains a journal. */
export class CoordinatorDriver {
  readonly #config: CoordinatorConfig
  readonly #journal = new Map<StateRecordKey, StateRecord>()
  #draws = 0
  state: CoordinatorState
  now = 1_000_000
  /** Called after each step. */
  watch?: (event: CoordinatorEvent, effects: readonly CoordinatorEffect[], step: CoordinatorStep) => void

  constructor(config: Partial<CoordinatorConfig> = {}) {
    this.#config = {
      campaign: 'c' as never,
      f: 1,
      count: 1,
      deadline: this.now + 3_600_000,
      minReputation: 0,
      wallTime: 10_000,
      policy: DEFAULT_COORDINATOR_POLICY,
      ...config,
    }
    this.state = initialCoordinatorState(this.#config)
  }

  feed(event: Timeless): readonly CoordinatorEffect[] {
    const whole = { ...event, now: this.now } as CoordinatorEvent
    const step = applyCoordinatorEvent(this.state, whole)
    const { effects, changes, violation } = step
    if (violation !== undefined) throw new Error(`after ${event.type}: ${violation}`)
    for (const record of serializeStateRecords(this.state, changes)) this.#journal.set(record.key, record)
    this.watch?.(whole, effects, step)
    return effects
  }

  /** Restores the state from the journal, as after a crash. */
  restart(): void {
    const config = JSON.parse(JSON.stringify(this.#config)) as CoordinatorConfig
    this.state = runGeneratorToEnd(restoreState(config, [this.#journal.values()]))
  }

  /**
   * Joins a node to the campaign by sending its offer to the coordinator. Omit `engine` to simulate a node that does
   * not report its engine. A name such as `cluster/1` belongs to a site, and `cluster/1@h` runs on its host `h`.
   */
  join(name: string, engine?: EngineName, consent = 'c0', features: readonly ProtocolFeature[] = []): void {
    this.feed({
      type: 'offered',
      node: name as NodeId,
      consent,
      consentExpires: this.now + 10_000_000,
      operator: `owner of ${name}` as NodeId,
      ...(name.includes('/') && { site: name.split('/')[0] as NodeId }),
      ...(name.includes('@') && { host: name.split('@')[1] as string }),
      reputation: 1,
      ...(engine === undefined ? {} : { engine }),
      features,
      slots: 1,
      queue: 8,
      replaces: null,
    })
  }

  assign(...trusted: string[]): Lease[] {
    const event = {
      type: 'assign',
      entropy: `${this.#draws++}`,
      trusted: new Set(trusted as NodeId[]),
    } as const
    const effects = this.feed(event)
    return effects.filter((effect) => effect.type === 'assign')
  }

  commit({ lease, node }: Lease, output: string): readonly CoordinatorEffect[] {
    const hash = computeResultCommitment(
      digestsForOutput(output).claim,
      Buffer.from(TEST_COMMITMENT_NONCE, 'hex'),
      node,
      lease,
    )
    return this.feed({ type: 'committed', node, document: FAKE_DOCUMENT_DIGEST, commits: [{ lease, hash }] })
  }

  reveal({ lease, node }: Lease, result: string): readonly CoordinatorEffect[] {
    const { output, claim } = digestsForOutput(result)
    const vote = { output, trap: null, fuel: '5' }
    const reveals = [{ lease, vote, claim, nonce: TEST_COMMITMENT_NONCE }]
    return this.feed({ type: 'revealed', node, document: FAKE_DOCUMENT_DIGEST, reveals })
  }

  /**
   * Commits to a result for each of `leases`, then reveals the results that the coordinator asks for. `resultOf` gives each
   * node's result. Leases that the coordinator assigns meanwhile get no answer.
   */
  vote(leases: readonly Lease[], resultOf: (node: string) => string): void {
    for (const lease of leases) this.commit(lease, resultOf(lease.node))
    for (const lease of leases) {
      if (this.state.leases.get(lease.lease)?.stage === 'asked') this.reveal(lease, resultOf(lease.node))
    }
  }

  sweep(after: number): readonly CoordinatorEffect[] {
    this.now += after
    return this.feed({ type: 'sweep' })
  }

  task(index = 0): TaskRecord {
    return this.state.tasks[index] as TaskRecord
  }
}

export function outputDigestOf(text: string): Digest {
  return digestOf(utf8(text))
}
