import { computeResultCommitment } from '@askee/compute-protocol/result'
import { type Digest, fromHex, type NodeId } from '@askee/core'
import type { CoordinatorEffect } from '../../src/coordinator/state/events.ts'
import type { CoordinatorConfig, LeaseRecord } from '../../src/coordinator/state/state.ts'
import type { Vote } from '../../src/coordinator/state/types.ts'
import { CoordinatorDriver, outputDigestOf } from './coordinator-driver.ts'
import { FAKE_DOCUMENT_DIGEST as document, TEST_COMMITMENT_NONCE as nonce } from './votes.ts'

const referee = { secret: 'secret', share: 0.1 }
const adaptive = { secret: 'secret', provisional: 12 }

/** Every combination of verification settings that some release writes to its journal. */
export const VERIFICATION_SETTINGS: Readonly<Record<string, Partial<CoordinatorConfig>>> = {
  strict: {},
  audited: { audited: true },
  adaptive: { adaptive },
  checked: { check: document, engines: 'any' },
  'strict with a referee': { referee },
  'audited with a referee': { audited: true, referee },
  'adaptive with a referee': { adaptive, referee },
}

const LOSS_REASONS = [
  ...['silent', 'silent', 'frozen', 'expired', 'forgotten', 'compute/busy'],
  ...['fault/wall-time', 'fault/engine', 'consent/storage-never', 'consent/suspended'],
  ...['consent/revoked', 'compute/queued'],
]
const RIGHT: Vote = { output: outputDigestOf('right'), trap: null, fuel: '5' }

/**
 * A seeded campaign with events of every type. It covers what the simulator does not model: checkers, disputes, two engines,
 * failing tasks and peers without buffers.
 */
export class RandomCampaign {
  readonly driver: CoordinatorDriver
  readonly #nodes: NodeId[]
  readonly #liars: ReadonlySet<NodeId>
  readonly #liesOneIn: number
  readonly #requests: CoordinatorEffect[] = []
  #seed: number

  constructor(seed: number, settings: Partial<CoordinatorConfig>, { hasLiars = true } = {}) {
    this.#seed = Math.imul(seed, 0x9e3779b1)
    this.#nodes = Array.from({ length: this.#pick([3, 6, 12, 40]) }, (_, i) => `n${i}` as NodeId)
    this.#liars = new Set(this.#nodes.filter(() => hasLiars && this.#oneIn(3)))
    this.#liesOneIn = this.#pick([1, 2, 8])
    this.driver = new CoordinatorDriver({
      f: this.#pick([0, 1, 1, 1, 2]),
      count: this.#pick([4, 30, 80]),
      engines: this.#oneIn(5) ? 'diverse' : 'any',
      ...(this.#oneIn(2) && { disputes: true }),
      ...(this.#oneIn(2) && { stallTimeout: 900_000 }),
      ...settings,
    })
  }

  /** Runs the campaign to its end, which is at its deadline at the latest. */
  run(): void {
    const { driver } = this
    for (const node of this.#nodes) this.#offer(node)
    for (let round = 0; driver.state.phase === 'running'; round++) {
      const trusted = new Set(this.#nodes.filter((_, i) => i % 3 > 0 && !this.#oneIn(30)))
      const familiar = new Set(this.#nodes.slice(0, round))
      const stopped = new Set(this.#oneIn(40) ? [this.#pick(this.#nodes)] : [])
      this.#feed({
        type: 'assign',
        entropy: `${round}`,
        trusted,
        familiar,
        stopped,
        rebalances: this.#oneIn(2),
      })
      driver.now += this.#pick([100, 1000, 4000, 4000, 300 * round])
      for (const lease of [...driver.state.leases.values()]) this.#work(lease)
      for (const request of this.#requests.splice(0)) {
        if (this.#oneIn(3)) this.#requests.push(request)
        else this.#respond(request)
      }
      this.#offer(this.#pick(this.#nodes))
      if (this.#oneIn(8))
        this.#feed({ type: 'departed', node: this.#pick(this.#nodes), reason: 'disconnected' })
      if (this.#oneIn(4)) this.#reportQueue(this.#pick(this.#nodes))
      if (this.#oneIn(30)) this.#feed({ type: 'slept', span: 4000 })
      if (this.#oneIn(driver.state.isHeld ? 2 : 30))
        this.#feed({ type: 'scheduled', isHeld: !driver.state.isHeld })
      if (this.#oneIn(200)) this.#feed({ type: 'cancelled', reason: 'enough' })
      if (this.#oneIn(12)) {
        driver.restart()
        this.#requests.length = 0
        this.#feed({ type: 'resumed' })
      }
      this.#feed({ type: 'sweep' })
    }
  }

  #offer(node: NodeId): void {
    const i = this.#nodes.indexOf(node)
    const isPlain = i % 4 === 2
    const features = ['disputes', 'long-tasks', 'work-buffer'] as const
    this.driver.join(node, i % 2 ? 'v8' : 'wasmtime', 'c0', isPlain ? [] : features)
  }

  #reportQueue(node: NodeId): void {
    const isPaused = this.#oneIn(2)
    const waiting = this.driver.state.leases.ofNode(node).map(({ id }) => id)
    const started = waiting.splice(0, isPaused ? 0 : 1)
    this.#feed({ type: 'queue-changed', node, started, waiting, isPaused })
  }

  #work({ id: lease, node, task, stage, away, issued }: LeaseRecord): void {
    if (stage === 'revealed' || this.#oneIn(3)) return
    const cpuTime = this.driver.now - issued
    const progress = { cpuTime, fuel: `${cpuTime}` }
    if (this.#oneIn(15))
      this.#feed({ type: 'lost', losses: [{ lease, node, reason: this.#pick(LOSS_REASONS) }] })
    else if (task === 17) this.#feed({ type: 'refused', node, refusals: [{ lease, code: 'fault/module' }] })
    else if (away) this.#feed({ type: 'returned', node, leases: [lease] })
    else if (stage !== 'live')
      this.#feed(this.#oneIn(2) ? { type: 'progressed', node } : { type: 'downloaded' })
    else if (this.#oneIn(5)) this.#feed({ type: 'advanced', node, lease, ...progress })
    else if (this.#oneIn(20))
      this.#feed({
        type: 'checkpoint-stored',
        task,
        checkpoint: { index: document, bytes: 1, authors: null, ...progress },
      })
    else {
      const isBroken = this.#liars.has(node) && this.#oneIn(40)
      const hash: Digest = isBroken
        ? document
        : computeResultCommitment(document, fromHex(nonce), node, lease)
      this.#feed({ type: 'committed', node, document, commits: [{ lease, hash }] })
    }
  }

  #respond(request: CoordinatorEffect): void {
    if (request.type === 'settle') this.#feed({ type: 'settled', leases: [request.lease] })
    else if (request.type === 'reveal') {
      const { node, lease } = request
      const reveal = { lease, vote: this.#voteOf(node), claim: document, nonce, isResumed: true } as const
      this.#feed({ type: 'revealed', node, document, reveals: [reveal] })
    } else if (request.type === 'check') {
      const { node, lease, output } = request
      const verdict = output === RIGHT.output ? 'right' : this.#pick(['wrong', 'none'] as const)
      this.#feed({ type: 'checked', node, lease, verdict, remark: '' })
    } else if (request.type === 'referee') {
      const reference = this.#oneIn(6) ? null : ({ vote: RIGHT, engine: 'v8' } as const)
      this.#feed({ type: 'refereed', task: request.task, reference, cpuTime: this.#pick([100, 60_000]) })
    } else if (request.type === 'dispute') {
      const { task, leases } = request
      const wrong = leases.filter((id) => this.driver.state.leases.get(id)?.vote?.output !== RIGHT.output)
      const ending = this.#pick(['proof', 'silence', 'nothing'])
      const guilty = ending === 'proof' ? wrong.map((lease) => ({ lease, proof: document })) : []
      const silent = ending === 'silence' ? wrong.map((lease) => ({ lease, reason: 'withheld' })) : []
      this.#feed({ type: 'disputed', task, leases, guilty, silent })
    }
  }

  #voteOf(node: NodeId): Vote {
    if (!this.#liars.has(node) || !this.#oneIn(this.#liesOneIn)) return RIGHT
    return { ...RIGHT, output: outputDigestOf(this.#oneIn(4) ? node : 'wrong') }
  }

  #feed(event: Parameters<CoordinatorDriver['feed']>[0]): void {
    this.#requests.push(...this.driver.feed(event))
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#below(choices.length)] as T
  }

  #oneIn(count: number): boolean {
    return this.#below(count) === 0
  }

  #below(bound: number): number {
    this.#seed = (Math.imul(this.#seed, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((this.#seed / 2 ** 32) * bound)
  }
}
