import { type Digest, digestOf, type LeaseId, type NodeId, utf8 } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import type { CoordinatorEffect } from '../../src/coordinator/state/events.ts'
import { CoordinatorDriver, type Lease, outputDigestOf } from './coordinator-driver.ts'

/**
 * A simulated node's behavior. Cheaters do not collude: each makes up its own wrong results.
 * - `inventor`: always returns wrong results
 * - `turncoat`: starts returning wrong results some time after it becomes trusted
 * - `sneak`: returns an occasional wrong result once it is trusted
 */
export type NodeBehavior = 'honest' | 'inventor' | 'turncoat' | 'sneak'

export interface CheaterSimulationInit {
  readonly seed: number
  readonly f: number
  readonly tasks: number
  readonly nodes: readonly NodeBehavior[]
  /** Maximum number of provisional (unreplicated) results. If absent, every task gets 2f+1 replicas. */
  readonly provisional?: number
}

interface Answer extends Lease {
  readonly text: string
  /** The result's position in the sequence of all commitments. */
  readonly order: number
  /** Whether the requester trusted the node when it assigned the task. */
  readonly isTrusted: boolean
  isRevealed: boolean
}

const PROOF = digestOf(utf8('proof'))
/** Consecutive correct results after which this simulation trusts a node. */
const STREAK = 2
const RIGHT = 'right'

/**
 * Simulates a campaign with cheaters. In random order, nodes return or withhold results, leave, rejoin (sometimes under a new
 * identity) and take part in disputes, and the requester restarts. Each accepted result is checked against what the nodes really
 * revealed, rather than against the coordinator's own state.
 */
export class CheaterSimulation {
  readonly #driver: CoordinatorDriver
  readonly #random: { below(bound: number): number }
  readonly #behaviors = new Map<NodeId, NodeBehavior>()
  readonly #streaks = new Map<NodeId, number>()
  readonly #turned = new Set<NodeId>()
  readonly #answers = new Map<LeaseId, Answer>()
  readonly #proven = new Set<NodeId>()
  readonly #accused = new Set<NodeId>()
  /** The result that f+1 nodes revealed, by task. */
  readonly #agreed = new Map<number, string>()
  #inbox: (() => readonly CoordinatorEffect[])[] = []
  /** Invariant violations. */
  readonly violations: string[] = []
  /** Number of results that were accepted without replication. */
  alone = 0

  constructor({ seed, f, tasks, nodes, provisional }: CheaterSimulationInit) {
    const adaptive = provisional !== undefined && { adaptive: { secret: `${seed}`, provisional } }
    this.#driver = new CoordinatorDriver({ f, count: tasks, disputes: true, ...adaptive })
    this.#random = seededRandom(seed)
    for (const behavior of nodes) this.#join(behavior)
  }

  run(steps: number): this {
    for (let step = 0; step < steps && this.#driver.state.phase === 'running'; step++) {
      this.#driver.now++
      const [next] = this.#inbox.splice(this.#random.below(this.#inbox.length + 1), 1)
      this.#carryOut(next === undefined ? this.#disturb() : next())
      const entropy = `${step}`
      this.#carryOut(this.#driver.feed({ type: 'assign', entropy, trusted: new Set(this.#trusted()) }))
    }
    return this
  }

  #join(behavior: NodeBehavior): void {
    const node = `node-${this.#behaviors.size}` as NodeId
    this.#behaviors.set(node, behavior)
    this.#driver.join(node, 'v8', 'c0', ['disputes'])
  }

  #trusted(): NodeId[] {
    return [...this.#streaks].filter(([, streak]) => streak >= STREAK).map(([node]) => node)
  }

  /** Advances time, disconnects and reconnects a node, or restarts the requester. */
  #disturb(): readonly CoordinatorEffect[] {
    const driver = this.#driver
    const kind = this.#random.below(8)
    if (kind > 1) return driver.sweep(this.#random.below(20_000))
    if (kind === 1) {
      driver.restart()
      return driver.feed({ type: 'resumed' })
    }
    const node = `node-${this.#random.below(this.#behaviors.size)}` as NodeId
    this.#inbox.push(() => {
      driver.join(node, 'v8', 'c0', ['disputes'])
      return []
    })
    return driver.feed({ type: 'departed', node, reason: 'disconnected' })
  }

  #carryOut(effects: readonly CoordinatorEffect[]): void {
    const driver = this.#driver
    for (const effect of effects) {
      if (effect.type === 'assign') this.#work(effect)
      else if (effect.type === 'reveal') this.#inbox.push(() => this.#show(effect))
      else if (effect.type === 'dispute') this.#inbox.push(() => this.#compare(effect.task, effect.leases))
      else if (effect.type === 'accepted') this.#judge(effect)
      else if (effect.type === 'watch') {
        const { node, lease } = effect
        this.#inbox.push(() => driver.feed({ type: 'returned', node, leases: [lease] }))
      } else if (effect.type === 'judged') {
        const { node, verdict } = effect
        this.#streaks.set(node, verdict === 'agreed' ? (this.#streaks.get(node) ?? 0) + 1 : -1000)
      } else if (effect.type === 'accused') {
        const { node, proof } = effect.accusation
        if (proof !== undefined) this.#proven.add(node)
        const behavior = this.#behaviors.get(node) as NodeBehavior
        if (behavior === 'honest') this.violations.push(`${node} is honest and accused`)
        // Its new identity has no history.
        if (!this.#accused.has(node) && this.#behaviors.size < 12) this.#join(behavior)
        this.#accused.add(node)
      }
    }
  }

  #work({ lease, node, task }: Lease): void {
    const isTrusted = (this.#streaks.get(node) ?? 0) >= STREAK
    this.#inbox.push(() => {
      if (this.#isSilent(node)) return this.#lose({ lease, node, task }, 'expired')
      const text = this.#isLying(node) ? `by ${node}` : RIGHT
      const order = this.#answers.size
      this.#answers.set(lease, { lease, node, task, text, order, isTrusted, isRevealed: false })
      return this.#driver.commit({ lease, node, task }, text)
    })
  }

  #show({ lease, node }: Pick<Lease, 'lease' | 'node'>): readonly CoordinatorEffect[] {
    const answer = this.#answers.get(lease) as Answer
    if (this.#isSilent(node)) return this.#lose(answer, 'mesh/unreachable')
    answer.isRevealed = true
    return this.#driver.reveal(answer, answer.text)
  }

  #lose({ lease, node }: Lease, reason: string): readonly CoordinatorEffect[] {
    return this.#driver.feed({ type: 'lost', losses: [{ lease, node, reason }] })
  }

  /** Simulates a dispute, which convicts every wrong result unless one of the nodes provides no trace. */
  #compare(task: number, leases: readonly [LeaseId, LeaseId]): readonly CoordinatorEffect[] {
    const both = leases.map((lease) => this.#answers.get(lease) as Answer)
    const silent = both
      .filter(({ node }) => this.#isSilent(node))
      .map(({ lease }) => ({ lease, reason: 'no-trace' }))
    const liars = silent.length > 0 ? [] : both.filter(({ text }) => text !== RIGHT)
    const guilty = liars.map(({ lease }) => ({ lease, proof: PROOF }))
    return this.#driver.feed({ type: 'disputed', task, leases, guilty, silent })
  }

  #isSilent(node: NodeId): boolean {
    return this.#random.below(this.#behaviors.get(node) === 'honest' ? 20 : 6) === 0
  }

  #isLying(node: NodeId): boolean {
    const behavior = this.#behaviors.get(node)
    const isTrusted = (this.#streaks.get(node) ?? 0) >= STREAK
    if (behavior === 'turncoat' && isTrusted && this.#random.below(4) === 0) this.#turned.add(node)
    return (
      behavior === 'inventor' ||
      this.#turned.has(node) ||
      (behavior === 'sneak' && isTrusted && this.#random.below(3) === 0)
    )
  }

  /**
   * Checks that accepting a result was justified. Either f+1 nodes voted for the result, not counting proven cheaters, or a
   * trusted node returned it and a later result of that node was confirmed.
   */
  #judge({ task, output }: { task: number; output: Digest }): void {
    const revealed = [...this.#answers.values()].filter(({ isRevealed }) => isRevealed)
    const matching = revealed.filter(
      (answer) => answer.task === task && outputDigestOf(answer.text) === output,
    )
    const [first] = matching
    const voters = new Set(matching.map(({ node }) => node).filter((node) => !this.#proven.has(node)))
    if (first !== undefined && voters.size > this.#driver.state.config.f) {
      this.#agreed.set(task, first.text)
      return
    }
    this.alone++
    const isRightLater = ({ node, order, isTrusted }: Answer): boolean =>
      isTrusted &&
      !this.#accused.has(node) &&
      revealed.some((other) => {
        return other.node === node && other.order > order && this.#agreed.get(other.task) === other.text
      })
    if (!matching.some(isRightLater)) {
      this.violations.push(`task ${task}: "${first?.text}" is final, as only ${[...voters]} said`)
    }
    const isRelapse = first?.text !== RIGHT && this.#behaviors.get(first?.node as NodeId) !== 'sneak'
    if (isRelapse) this.violations.push(`task ${task}: ${first?.node} has only lied since, and is believed`)
  }
}
