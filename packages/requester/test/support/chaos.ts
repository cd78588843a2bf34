import type { EnginePolicy } from '@askee/compute-protocol/engine-policy'
import { computeResultCommitment, digestOfResultClaim } from '@askee/compute-protocol/result'
import type { Digest, Fuel, LeaseId, NodeId } from '@askee/core'
import { digestOf, fromHex, toHex, utf8 } from '@askee/core'
import { applyCoordinatorEvent } from '../../src/coordinator/machine.ts'
import {
  initialCoordinatorState,
  restoreState,
  type StateRecord,
  serializeStateRecords,
} from '../../src/coordinator/records.ts'
import type {
  CoordinatorEffect,
  CoordinatorEvent,
  RevealedResult,
} from '../../src/coordinator/state/events.ts'
import {
  type CoordinatorConfig,
  type CoordinatorState,
  DEFAULT_COORDINATOR_POLICY,
} from '../../src/coordinator/state/state.ts'
import type { EngineName, StateRecordKey } from '../../src/coordinator/state/types.ts'
import { runGeneratorToEnd } from '../../src/journal/generators.ts'

export type ChaosNodeBehavior =
  | 'honest'
  | 'slow'
  | 'flaky'
  | 'sleeper'
  | 'liar'
  | 'colluder'
  | 'silent'
  | 'crasher'
  | 'copier'
  | 'withholder'
  | 'breaker'
  | 'refuser'

export const FAULTY_BEHAVIORS: readonly ChaosNodeBehavior[] = [
  'liar',
  'colluder',
  'silent',
  'crasher',
  'copier',
  'withholder',
  'breaker',
  'refuser',
]

const MODULE = digestOf(utf8('module'))
const SECOND = 1000

export interface ChaosSimulationInit {
  /**
   * The campaign's deadline; default 200. Raise it if every task must succeed, because backoffs last up to a minute.
   */
  readonly deadlineSeconds?: number
  readonly f: number
  readonly tasks: number
  readonly nodes: readonly ChaosNodeBehavior[]
  /** Numbers that decide the order and timing of messages. They are used cyclically. */
  readonly choices: readonly number[]
  /** Number of steps between simulated crashes, which reload the state from the journal; 0 for no crashes. */
  readonly crashEvery: number
  /** The campaign's engine policy; default `any`. Nodes alternate between wasmtime and V8. */
  readonly engines?: EnginePolicy
  /** All honest nodes with this engine give the same wrong answer. */
  readonly faultyEngine?: EngineName
  /** The campaign's assurance level. With `adaptive`, a node is trusted after two consecutive correct results. */
  readonly assurance?: 'strict' | 'adaptive'
}

export function engineForNodeIndex(node: number): EngineName {
  return node % 2 === 0 ? 'wasmtime' : 'v8'
}

/** Returns the output that a node reports for a task, according to its behavior and engine. */
function answer({ nodes, faultyEngine }: ChaosSimulationInit, node: number, task: number): string {
  const behavior = nodes[node]
  if (behavior === 'liar') return `wrong by ${node} on ${task}`
  if (behavior === 'colluder' || behavior === 'copier') return `wrong together on ${task}`
  return engineForNodeIndex(node) === faultyEngine ? `what the engine makes of ${task}` : `right on ${task}`
}

export function correctOutputDigest(task: number): Digest {
  return digestOf(utf8(`right on ${task}`))
}

/**
 * Drives the coordinator with simulated workers whose messages are delayed, reordered, duplicated and mixed with
 * invalid ones, according to the scheduling choices. Maintains a journal as the requester would.
 */
export class ChaosSimulation {
  readonly #init: ChaosSimulationInit
  readonly #names: NodeId[]
  readonly #messages: { readonly at: number; readonly event: CoordinatorEvent; repeated: boolean }[] = []
  readonly #config: CoordinatorConfig
  #choice = 0
  #entropy = 0
  #now = 1_000_000
  #crashing = false
  state: CoordinatorState
  readonly #journal = new Map<StateRecordKey, StateRecord>()
  readonly accepted = new Map<number, number>()
  readonly accused = new Set<number>()
  readonly #streaks = new Map<NodeId, number>()
  #last: CoordinatorEvent | null = null
  /** Nodes that have crashed or are about to crash. A node is removed when it offers to work again. */
  readonly #crashes = new Set<NodeId>()
  /** How many times each node has been disconnected. */
  readonly #blips = new Map<number, number>()

  constructor(init: ChaosSimulationInit) {
    this.#init = init
    this.#names = init.nodes.map((_, i) => `node-${i}` as NodeId)
    this.#config = {
      campaign: 'c' as never,
      f: init.f,
      count: init.tasks,
      deadline: this.#now + (init.deadlineSeconds ?? 200) * SECOND,
      minReputation: 0,
      wallTime: 5 * SECOND,
      engines: init.engines ?? 'any',
      ...(init.assurance === 'adaptive' && { adaptive: { secret: 'secret', provisional: 3 } }),
      policy: DEFAULT_COORDINATOR_POLICY,
    }
    this.state = initialCoordinatorState(this.#config)
  }

  /** Runs the campaign to its end and returns the number of steps. */
  run(maxSteps = 20_000): number {
    this.#names.forEach((node, i) => {
      this.#post(this.#offer(node, i), i * 10)
    })
    for (let steps = 0; steps < maxSteps; steps++) {
      if (this.state.phase !== 'running') return steps
      const { crashEvery } = this.#init
      if (crashEvery > 0 && steps % crashEvery === crashEvery - 1) this.#crashing = true
      this.#next()
    }
    return maxSteps
  }

  cancel(reason: string): void {
    this.#feed({ type: 'cancelled', now: this.#now, reason })
  }

  /** The state as restored from the journal. */
  journaled(): CoordinatorState {
    return runGeneratorToEnd(restoreState(structuredClone(this.#config), [this.#journal.values()]))
  }

  /** Crashes at the worst moment: after the journal write and before the effects run. */
  #crash(effects: readonly CoordinatorEffect[]): void {
    this.#crashing = false
    this.state = this.journaled()
    for (const effect of effects) {
      if (effect.type === 'accepted' || effect.type === 'accused') this.#carryOut(effect)
      if (effect.type !== 'assign') continue
      const { lease, node } = effect
      // Journaled but never sent, which the requester distinguishes from silence.
      this.#post({ type: 'lost', now: 0, losses: [{ lease, node, reason: 'undelivered' }] }, 5 * SECOND)
    }
    this.#feed({ type: 'resumed', now: this.#now })
  }

  #pick(bound: number): number {
    const { choices } = this.#init
    const value = choices.length === 0 ? 0 : (choices[this.#choice++ % choices.length] as number)
    return (value + this.#choice) % bound
  }

  #offer(node: NodeId, i: number): CoordinatorEvent {
    return {
      type: 'offered',
      now: 0,
      node,
      consent: `consent-${i}`,
      consentExpires: Number.MAX_SAFE_INTEGER,
      operator: `owner-${i >> 1}` as NodeId,
      reputation: 0,
      engine: engineForNodeIndex(i),
      slots: 1,
      queue: 4,
      replaces: null,
    }
  }

  #post(event: CoordinatorEvent, delay: number): void {
    this.#messages.push({ at: this.#now + delay, event, repeated: false })
  }

  /** Delivers one message, not always the oldest, or lets time pass. */
  #next(): void {
    const due = this.#messages.filter(({ at }) => at <= this.#now)
    const choice = this.#pick(16)
    // The network must deliver something eventually.
    const overdue = due.some(({ at }) => this.#now - at > 10 * SECOND)
    if (due.length > 0 && (choice < 12 || overdue)) {
      const message = due[this.#pick(Math.min(3, due.length))] as (typeof due)[number]
      // Messages may be duplicated, but not forever, or time would not advance.
      if (choice !== 0 || message.repeated) this.#messages.splice(this.#messages.indexOf(message), 1)
      else message.repeated = true
      this.#feed({ ...message.event, now: this.#now })
    } else if (choice === 12) this.#garbage()
    else {
      // Time advances faster while no message is in flight.
      this.#now += (100 + this.#pick(400)) * (this.#messages.length === 0 ? 10 : 1)
      this.#feed({ type: 'sweep', now: this.#now })
    }
    const entropy = toHex(utf8(`${this.#entropy++}`))
    const trusted = new Set([...this.#streaks].filter(([, streak]) => streak > 1).map(([node]) => node))
    this.#feed({ type: 'assign', now: this.#now, entropy, trusted })
  }

  #feed(event: CoordinatorEvent): void {
    const result = applyCoordinatorEvent(this.state, event)
    this.#last = event
    if (event.type === 'offered') this.#crashes.delete(event.node)
    // Every online node receives the next announcement and offers, whatever its recorded state.
    if (event.type === 'departed')
      this.#post(this.#offer(event.node, this.#names.indexOf(event.node)), 5 * SECOND)
    if (!result.changed) return
    for (const record of serializeStateRecords(this.state, result.changes))
      this.#journal.set(record.key, record)
    for (const effect of result.effects) {
      if (effect.type !== 'judged') continue
      const streak = effect.verdict === 'agreed' ? (this.#streaks.get(effect.node) ?? 0) + 1 : 0
      this.#streaks.set(effect.node, streak)
    }
    if (this.#crashing) this.#crash(result.effects)
    else for (const effect of result.effects) this.#carryOut(effect)
  }

  #carryOut(effect: CoordinatorEffect): void {
    switch (effect.type) {
      case 'assign':
        this.#work(effect.node, effect.lease, effect.task)
        return
      case 'reveal':
        this.#reveal(effect.node, effect.lease)
        return
      case 'watch':
        // Its heartbeats list its committed leases.
        this.#post({ type: 'returned', now: 0, node: effect.node, leases: [effect.lease] }, SECOND)
        return
      case 'settle':
        this.#post({ type: 'settled', now: 0, leases: [effect.lease] }, 20)
        return
      case 'accepted':
        this.accepted.set(effect.task, (this.accepted.get(effect.task) ?? 0) + 1)
        return
      case 'accused':
        this.accused.add(this.#names.indexOf(effect.accusation.node))
        return
      default:
        return
    }
  }

  #work(node: NodeId, lease: LeaseId, task: number): void {
    const i = this.#names.indexOf(node)
    const behavior = this.#init.nodes[i] as ChaosNodeBehavior
    const delay = 50 + this.#pick(200)
    const gone = { type: 'lost', now: 0, losses: [{ lease, node, reason: 'silent' }] } as const
    const forgotten = { type: 'lost', now: 0, losses: [{ lease, node, reason: 'forgotten' }] } as const
    const blips = this.#blips.get(i) ?? 0
    if (behavior === 'flaky' && blips < 6) {
      this.#blips.set(i, blips + 1)
      this.#post(blips % 2 === 0 ? { type: 'departed', now: 0, node, reason: 'disconnected' } : gone, delay)
      this.#post(this.#offer(node, i), delay + SECOND)
      this.#post(forgotten, delay + 2 * SECOND)
    } else if (behavior === 'sleeper' && blips < 6) {
      this.#blips.set(i, blips + 1)
      this.#post(blips % 2 === 0 ? { type: 'departed', now: 0, node, reason: 'disconnected' } : gone, delay)
      this.#post({ type: 'returned', now: 0, node, leases: [lease] }, delay + 30 * SECOND)
      this.#commit(i, lease, task, delay + 31 * SECOND)
      this.#post(this.#offer(node, i), delay + 32 * SECOND)
    } else if (behavior === 'silent') {
      this.#post(gone, 20 * SECOND)
    } else if (behavior === 'crasher') {
      this.#post(forgotten, delay + 8 * SECOND)
      // One crash loses all its leases.
      if (this.#crashes.has(node)) return
      this.#crashes.add(node)
      this.#post({ type: 'departed', now: 0, node, reason: 'disconnected' }, delay)
      this.#post(this.#offer(node, i), delay + 3 * SECOND)
    } else if (behavior === 'refuser') {
      this.#post({ type: 'refused', now: 0, node, refusals: [{ lease, code: 'compute/busy' }] }, delay)
    } else this.#commit(i, lease, task, behavior === 'slow' ? delay + 4 * SECOND : delay)
  }

  #commit(i: number, lease: LeaseId, task: number, delay: number): void {
    const commits = [{ lease, hash: this.#hash(i, this.#init.nodes[i] as ChaosNodeBehavior, task, lease) }]
    const node = this.#names[i] as NodeId
    this.#post({ type: 'committed', now: 0, node, document: MODULE, commits }, delay)
  }

  /**
   * Returns a node's commitment. A `copier` computes the commitment with another node's id. A `breaker` commits to a different
   * result than the one it reveals.
   */
  #hash(i: number, behavior: ChaosNodeBehavior, task: number, lease: LeaseId): Digest {
    const text = behavior === 'breaker' ? `other than said on ${task}` : answer(this.#init, i, task)
    const whose = behavior === 'copier' ? ('node-0' as NodeId) : (this.#names[i] as NodeId)
    return computeResultCommitment(this.#claim(text, task), nonceOf(lease), whose, lease)
  }

  #claim(text: string, task: number): Digest {
    return digestOfResultClaim({
      module: MODULE,
      input: digestOf(utf8(`input ${task}`)),
      output: digestOf(utf8(text)),
      trap: null,
      fuel: 7n as Fuel,
    })
  }

  #reveal(node: NodeId, lease: LeaseId): void {
    const i = this.#names.indexOf(node)
    const behavior = this.#init.nodes[i] as ChaosNodeBehavior
    const task = this.state.leases.get(lease)?.task
    if (behavior === 'withholder' || task === undefined) {
      this.#post({ type: 'lost', now: 0, losses: [{ lease, node, reason: 'withheld' }] }, 5 * SECOND)
      return
    }
    const text = answer(this.#init, i, task)
    const reveal: RevealedResult = {
      lease,
      vote: { output: digestOf(utf8(text)), trap: null, fuel: '7' },
      claim: this.#claim(text, task),
      nonce: toHex(nonceOf(lease)),
    }
    this.#post({ type: 'revealed', now: 0, node, document: MODULE, reveals: [reveal] }, 20 + this.#pick(100))
  }

  /** Sends messages about other nodes' leases and unknown leases, and repeats the last message. */
  #garbage(): void {
    const leases = [...this.state.leases.values()]
    const victim = leases[this.#pick(Math.max(1, leases.length))]
    const otherNode = this.#names[this.#pick(this.#names.length)] as NodeId
    if (victim === undefined || victim.node === otherNode) {
      if (this.#last !== null) this.#feed({ ...this.#last, now: this.#now })
      return
    }
    const { id } = victim
    const now = this.#now
    const vote = { output: correctOutputDigest(9999), trap: null, fuel: '1' }
    const reveal: RevealedResult = { lease: id, vote, claim: MODULE, nonce: toHex(nonceOf(id)) }
    this.#feed({
      type: 'committed',
      now,
      node: otherNode,
      document: MODULE,
      commits: [{ lease: id, hash: MODULE }],
    })
    this.#feed({ type: 'revealed', now, node: otherNode, document: MODULE, reveals: [reveal] })
    this.#feed({ type: 'lost', now, losses: [{ lease: id, node: otherNode, reason: 'nonsense' }] })
    this.#feed({ type: 'refused', now, node: otherNode, refusals: [{ lease: id, code: 'consent/expired' }] })
  }
}

function nonceOf(lease: LeaseId): Uint8Array {
  return fromHex(lease + lease)
}
