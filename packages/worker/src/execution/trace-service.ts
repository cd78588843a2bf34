import {
  type ReplayableTask,
  type ReplayedState,
  replayUntilFuel,
} from '@askee/compute-protocol/disputes/replay'
import { requiresZkProof } from '@askee/compute-protocol/manifest'
import type { TraceRequest, TraceResponse } from '@askee/compute-protocol/messages'
import { MAX_DISPUTED_STATE_BYTES } from '@askee/compute-protocol/names'
import { signTrace, type TracePoint } from '@askee/compute-protocol/trace'
import { AskeeError, type Fuel, type LeaseId } from '@askee/core'
import type { LeaseData } from '../data/lease-data.ts'
import type { WorkerLease } from '../leases/state.ts'
import { isAllowed } from '../limits/clauses.ts'
import { WORKER_PAUSED_CODE } from '../protocol/admitted.ts'
import { TRACE_RESPONSE_TIMEOUT } from '../timing.ts'
import { createLargeStateError, type ExecutionContext, prepareReplay } from './execution.ts'
import type { Run } from './run.ts'

/** Maximum total size of the states cached between two requests. */
const MAX_CACHED_BYTES = 2 * MAX_DISPUTED_STATE_BYTES

const NOT_READY: TraceResponse = { document: null, state: null }

/** The replay in progress, or the last finished one. */
interface Replay {
  readonly lease: LeaseId
  readonly question: string
  readonly answer: Promise<TraceResponse>
  isOver: boolean
}

/** Answers trace requests in a dispute by replaying the task, one task at a time. */
export class TraceService {
  readonly #context: ExecutionContext
  #current: Replay | null = null
  #reached: ReplayedState[] = []

  constructor(context: ExecutionContext) {
    this.#context = context
  }

  /**
   * Answers a trace request by replaying the task.
   * @param lease the lease that the request refers to, if it belongs to the sender
   * @throws AskeeError `compute/busy` while another request is in progress, or the reason why it cannot be answered
   */
  answer(lease: WorkerLease | undefined, question: TraceRequest): Promise<TraceResponse> {
    const data = this.#context.leaseData.get(question.lease)
    if (!lease || !data?.result) throw new AskeeError('compute/no-lease', 'no such result is held here')
    if (this.#context.isPaused()) throw new AskeeError(WORKER_PAUSED_CODE, 'the owner wants no work now')
    // An intermediate state would reveal as much as the result.
    if (requiresZkProof(data.signed.manifest)) throw new AskeeError('compute/secret', 'only a proof is shown')
    const key = `${question.at.join()}/${question.state}`
    if (this.#current?.lease !== lease.id || this.#current.question !== key) {
      if (this.#current?.isOver === false || this.#context.runs.get(lease.id) !== undefined)
        throw new AskeeError('compute/busy', 'another task is computed again')
      if (this.#current?.lease !== lease.id) this.#reached = []
      this.#begin(key, lease, data, question)
    }
    const { answer } = this.#current as Replay
    return Promise.race([answer, this.#context.timers.sleep(TRACE_RESPONSE_TIMEOUT).then(() => NOT_READY)])
  }

  #begin(question: string, lease: WorkerLease, data: LeaseData, asked: TraceRequest): void {
    const answer = this.#context.runs.start(lease, (run) => this.#trace(run, data, asked))
    const replay: Replay = { lease: lease.id, question, answer, isOver: false }
    const over = (): void => {
      replay.isOver = true
    }
    answer.then(over, over)
    this.#current = replay
  }

  /** Aborts the current replay, because the worker is paused. The same request later starts it again. */
  abort(): void {
    if (this.#current === null || this.#current.isOver) return
    this.#context.runs
      .get(this.#current.lease)
      ?.kill(new AskeeError(WORKER_PAUSED_CODE, 'the owner wants no work now'))
    this.#current = null
    this.#reached = []
  }

  /** Drops the cached states of an ended lease. */
  forget(lease: LeaseId): void {
    if (this.#current?.lease !== lease) return
    this.#current = null
    this.#reached = []
  }

  async #trace(run: Run, data: LeaseData, question: TraceRequest): Promise<TraceResponse> {
    const { identity } = this.#context
    // The next task may start before this one ends, and gets a new list.
    const cached = this.#reached
    const task = await prepareReplay(this.#context, run, data, question.input)
    const places: TracePoint[] = []
    let state: Uint8Array | null = null
    try {
      for (const at of question.at) {
        const reached = await this.#reach(task, at, cached)
        places.push({ ...reached.point, at })
        state = reached.state
      }
    } finally {
      task.releaseInput?.()
    }
    const { converted } = task
    const about = { campaign: data.signed.id, node: identity.id, input: data.input }
    const document = signTrace(identity, { v: 1, ...about, ...(converted && { converted }), places })
    // Without this node's state, the requester uses the other party's.
    const sendsState = question.state && isAllowed(this.#context.consents, data, 'saved-states')
    return { document, state: sendsState ? state : null }
  }

  /** Replays the task up to `at`, starting from the nearest cached state. */
  async #reach(task: ReplayableTask, at: Fuel, cached: ReplayedState[]): Promise<ReplayedState> {
    const known = cached.find(({ point }) => point.at <= at && (point.end || point.reached >= at))
    if (known !== undefined) return known
    const before = cached.filter(({ state, point }) => state !== null && point.reached < at)
    const nearest = before.reduce<ReplayedState | undefined>(
      (best, one) => (best === undefined || one.point.reached > best.point.reached ? one : best),
      undefined,
    )
    const reached = await replayUntilFuel(task, at, nearest?.state ?? undefined)
    if ((reached.state?.byteLength ?? 0) > MAX_DISPUTED_STATE_BYTES) throw createLargeStateError()
    cached.push(reached)
    let bytes = cached.reduce((sum, { state }) => sum + (state?.byteLength ?? 0), 0)
    while (bytes > MAX_CACHED_BYTES) bytes -= cached.shift()?.state?.byteLength ?? 0
    return reached
  }
}
