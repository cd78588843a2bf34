import {
  bufferedHeartbeatSchema,
  commitmentMessageSchema,
  offerSchema,
  progressReportSchema,
  recallRequestSchema,
} from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, MAX_MESSAGE_BYTES } from '@askee/compute-protocol/names'
import {
  AskeeError,
  decode,
  encode,
  getOrInsert,
  type Mesh,
  type NodeId,
  type RequestHandler,
} from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import type { FaultCode } from '@askee/sandbox'
import { type FaultKind, isNextResultALie, SLOW_NODE_DELAY } from '../shared/fault-kinds.ts'
import type { SeededRandom } from '../shared/random.ts'
import type { RunTampering, SimulatedRun } from './sandbox.ts'

/** The ways to cheat beyond those that `askee simulate --faults` names. docs/internals/testing.md describes them. */
export const CLAIM_CHEATS = [
  ...(['false-failure', 'patient-failure', 'false-cpu-time', 'false-slots', 'false-start'] as const),
  ...(['refuser', 'withholder', 'plotter', 'poisoner', 'renamer'] as const),
] as const
export type Cheat = FaultKind | (typeof CLAIM_CHEATS)[number] | 'hog' | 'faulty'
/** The cheats whose machine returns under a new identity after an accusation. */
export const RENAMING_CHEATS: readonly Cheat[] = ['coalition', 'returner', 'renamer']

const FALSE_FAULTS: readonly FaultCode[] = [
  'fault/wall-time',
  'fault/host-memory',
  'fault/module',
  'fault/engine',
]
/** Codes that an honest node sends through no fault of its own. */
const EXCUSES = [
  'compute/queued',
  'compute/busy',
  'consent/suspended',
  'consent/storage',
  'consent/task-time',
  'mesh/timeout',
  'blocks/full',
]
/** The lie on which all colluders agree. */
const SHARED_LIE = 1
/** Plotters lie in one of this many tasks that they hold together, so that few audits meet a lie. */
const PLOT_PERIOD = 4

/** What the colluders of one project know. Their knowledge is exact, unlike that of real attackers. */
export class Coalition {
  /** All identities that members have used. */
  readonly members = new Set<NodeId>()
  /** For each task, the nodes that hold a replica or have answered. */
  readonly holders = new Map<number, Set<NodeId>>()
  readonly #trusts: (node: NodeId) => boolean
  readonly #decisions = new Map<number, boolean>()

  constructor(trusts: (node: NodeId) => boolean) {
    this.#trusts = trusts
  }

  /**
   * Whether a member lies. Both kinds lie only while members hold all of the task's replicas. A `coalition` waits until
   * the requester trusts those members, and a `plotter` lies in a few tasks from the start.
   */
  lies(kind: 'coalition' | 'plotter', task: number): boolean {
    const holders = [...(this.holders.get(task) ?? [])]
    const holdsAll = holders.length > 0 && holders.every((node) => this.members.has(node))
    const isSafe = kind === 'plotter' ? task % PLOT_PERIOD === 0 : holders.every(this.#trusts)
    return getOrInsert(this.#decisions, task, () => holdsAll && isSafe) && holdsAll
  }
}

/** Makes the product's worker cheat, by tampering with its sandbox and its messages. */
export class Cheater {
  /** The identities under which this machine has computed a wrong result. */
  readonly liars = new Set<NodeId>()
  readonly #cheats: ReadonlySet<Cheat>
  readonly #random: SeededRandom
  readonly #coalition: Coalition
  readonly #ownLie: number
  readonly #excuse: string
  /** The lie in each result so far, which a replay must repeat. */
  readonly #lies = new Map<number, number>()

  constructor(cheats: readonly Cheat[], random: SeededRandom, coalition: Coalition) {
    this.#cheats = new Set(cheats)
    this.#random = random
    this.#coalition = coalition
    this.#ownLie = SHARED_LIE + 1 + random.below(2 ** 30)
    this.#excuse = random.pick(EXCUSES)
  }

  has(...cheats: readonly Cheat[]): boolean {
    return cheats.some((cheat) => this.#cheats.has(cheat))
  }

  tamperWith({ task, request, isReplay }: SimulatedRun, node: NodeId): RunTampering {
    const lie = (): number => {
      const chosen = getOrInsert(this.#lies, task.id, () => this.#chooseLie(task.id))
      if (chosen !== 0) this.liars.add(node)
      return chosen
    }
    const fault = FALSE_FAULTS[this.#random.below(FALSE_FAULTS.length)] as FaultCode
    if (this.has('poisoner')) {
      this.liars.add(node)
      return { poison: SHARED_LIE }
    }
    if (isReplay) return { lie }
    if (this.has('hog')) return { shortcut: { cpuTime: Number.POSITIVE_INFINITY }, ignoresKill: true }
    if (this.has('silent')) return { shortcut: { cpuTime: Number.POSITIVE_INFINITY } }
    if (this.has('false-failure', 'refuser')) return { shortcut: { cpuTime: 1, fault } }
    if (this.has('patient-failure'))
      return { shortcut: { cpuTime: request.limits.wallTime, fault: 'fault/wall-time' } }
    if (this.has('slow')) return { shortcut: { cpuTime: task.cpuTime + SLOW_NODE_DELAY } }
    return { lie, ...(this.has('liar', 'copier', 'colluder', 'returner') && { shortcut: { cpuTime: 5 } }) }
  }

  wrapMesh(mesh: Mesh): Mesh {
    if (this.has('coalition', 'plotter')) this.#coalition.members.add(mesh.self)
    return overrideMethods(mesh, {
      request: (to, protocol, body, options) =>
        mesh.request(to, protocol, this.#falsify(protocol, body), options),
      handle: (protocol, limits, handler) => mesh.handle(protocol, limits, this.#subvert(protocol, handler)),
    })
  }

  #chooseLie(task: number): number {
    const cheats = [...this.#cheats]
    const isLie =
      this.has('liar', 'copier', 'colluder', 'returner', 'faulty') ||
      cheats.some((cheat) =>
        cheat === 'coalition' || cheat === 'plotter'
          ? this.#coalition.lies(cheat, task)
          : isNextResultALie(cheat as FaultKind, this.#lies.size),
      )
    if (!isLie) return 0
    return this.has('colluder', 'conspirator', 'coalition', 'plotter') ? SHARED_LIE : this.#ownLie
  }

  #falsify(protocol: string, body: Uint8Array): Uint8Array {
    if (protocol === COMPUTE_PROTOCOL_IDS.offer && this.has('false-slots')) {
      const offer = decode(body, offerSchema, MAX_MESSAGE_BYTES)
      return encode({ ...offer, capabilities: { ...offer.capabilities, slots: 1024, queue: 4096 } })
    }
    if (protocol === COMPUTE_PROTOCOL_IDS.commit && this.has('refuser')) {
      const message = decode(body, commitmentMessageSchema, MAX_MESSAGE_BYTES)
      return encode({
        ...message,
        failed: message.failed.map(({ lease }) => ({ lease, code: this.#excuse })),
      })
    }
    if (protocol === COMPUTE_PROTOCOL_IDS.progress && this.has('false-cpu-time')) {
      const report = decode(body, progressReportSchema, MAX_MESSAGE_BYTES)
      const factor = this.#ownLie % 2 === 0 ? 1000 : 1 / 1000
      return encode({ ...report, cpuTime: Math.ceil(report.cpuTime * factor) })
    }
    if (protocol === COMPUTE_PROTOCOL_IDS.bufferedHeartbeat && this.has('false-start')) {
      const heartbeat = decode(body, bufferedHeartbeatSchema, MAX_MESSAGE_BYTES)
      const lists = Map.groupBy([...heartbeat.campaigns, ...heartbeat.waiting], ({ campaign }) => campaign)
      const campaigns = [...lists].map(([campaign, own]) => ({
        campaign,
        leases: own.flatMap(({ leases }) => leases),
      }))
      return encode({ ...heartbeat, campaigns, waiting: [] })
    }
    return body
  }

  #subvert(protocol: string, handler: RequestHandler): RequestHandler {
    if (protocol === COMPUTE_PROTOCOL_IDS.reveal && this.has('withholder'))
      return () =>
        this.#ownLie % 2 === 0
          ? new Promise(() => {})
          : Promise.reject(new AskeeError(this.#excuse, 'withheld'))
    if (protocol !== COMPUTE_PROTOCOL_IDS.recall || !this.has('false-start')) return handler
    return (request) => {
      const recall = decode(request.body, recallRequestSchema, MAX_MESSAGE_BYTES)
      return handler({ ...request, body: encode({ ...recall, leases: [] }) })
    }
  }
}
