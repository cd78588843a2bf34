import { AskeeError, type Fuel, type LeaseId } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { AdmittedWork } from '../api.ts'
import { type Reached, type Replayed, replay } from '../disputes/replay.ts'
import { isProven } from '../protocol/manifest.ts'
import type { TraceAnswer, TraceQuestion } from '../protocol/messages.ts'
import { MAX_STATE_BYTES } from '../protocol/names.ts'
import { type Place, signTrace } from '../protocol/trace.ts'
import { NOT_NOW } from './admitted.ts'
import { type ExecutionComponents, replayedTask } from './execution.ts'
import type { Holdings } from './holdings.ts'
import type { Materials } from './materials.ts'
import type { Running } from './running.ts'
import type { WorkerLease } from './state.ts'

/** After this many milliseconds the response is "not ready", and the requester asks again. */
const ANSWER_WITHIN = 2000
/** Maximum total size of the states cached between two requests. */
const KEPT_BYTES = 2 * MAX_STATE_BYTES

const NOT_YET: TraceAnswer = { document: null, state: null }

/** The replay in progress, or the last finished one. */
interface Retraced {
  readonly lease: LeaseId
  readonly question: string
  readonly answer: Promise<TraceAnswer>
  readonly abort: AbortController
  isOver: boolean
}

export interface RetracingComponents extends ExecutionComponents {
  readonly identity: Identity
  readonly running: Running
  readonly holdings: Holdings
}

/** Answers trace requests in a dispute by replaying the task, one task at a time. */
export class Retracing {
  readonly #components: RetracingComponents
  #now: Retraced | null = null
  #reached: Reached[] = []
  #admitted: AdmittedWork = 'all'

  constructor(components: RetracingComponents) {
    this.#components = components
  }

  /**
   * @param lease the lease that the request refers to, if it belongs to the sender
   * @throws AskeeError `compute/busy` while another request is in progress, or the reason why it cannot be answered
   */
  answer(lease: WorkerLease | undefined, question: TraceQuestion): Promise<TraceAnswer> {
    const materials = this.#components.holdings.get(question.lease)
    if (!lease || !materials?.result) throw new AskeeError('compute/no-lease', 'no such result is held here')
    if (this.#admitted !== 'all') throw new AskeeError(NOT_NOW, 'the owner wants no work now')
    // An intermediate state would reveal as much as the result.
    if (isProven(materials.signed.manifest)) throw new AskeeError('compute/secret', 'only a proof is shown')
    const key = `${question.at.join()}/${question.state}`
    if (this.#now?.lease !== lease.id || this.#now.question !== key) {
      if (this.#now?.isOver === false) throw new AskeeError('compute/busy', 'another task is computed again')
      if (this.#now?.lease !== lease.id) this.#reached = []
      this.#begin(key, lease, materials, question)
    }
    const { answer } = this.#now as Retraced
    return Promise.race([answer, this.#components.timers.sleep(ANSWER_WITHIN).then(() => NOT_YET)])
  }

  #begin(question: string, lease: WorkerLease, materials: Materials, asked: TraceQuestion): void {
    const abort = new AbortController()
    materials.abort.signal.addEventListener('abort', () => abort.abort(materials.abort.signal.reason))
    const answer = this.#retrace(lease, { ...materials, abort }, asked)
    const now: Retraced = { lease: lease.id, question, answer, abort, isOver: false }
    const over = (): void => {
      now.isOver = true
    }
    this.#components.running.add(lease.consent, answer.then(over, over))
    this.#now = now
  }

  /** Sets which work the owner admits. `nothing` aborts the current replay. */
  admit(work: AdmittedWork): void {
    this.#admitted = work
    if (work === 'nothing') this.#now?.abort.abort(new AskeeError(NOT_NOW, 'the owner wants no work now'))
  }

  /** Drops the cached states of an ended lease. */
  forget(lease: LeaseId): void {
    if (this.#now?.lease !== lease) return
    this.#now = null
    this.#reached = []
  }

  async #retrace(lease: WorkerLease, materials: Materials, question: TraceQuestion): Promise<TraceAnswer> {
    const { identity } = this.#components
    // The next task may start before this one ends, and gets a new list.
    const kept = this.#reached
    const task = await replayedTask(this.#components, lease, materials, question.input)
    const places: Place[] = []
    let state: Uint8Array | null = null
    for (const at of question.at) {
      const reached = await this.#reach(task, at, kept)
      places.push({ ...reached.place, at })
      state = reached.state
    }
    const { signed, input } = materials
    const trace = { v: 1, campaign: signed.id, node: identity.id, input, places } as const
    return { document: signTrace(identity, trace), state: question.state ? state : null }
  }

  /** Replays the task up to `at`, starting from the nearest cached state. */
  async #reach(task: Replayed, at: Fuel, kept: Reached[]): Promise<Reached> {
    const known = kept.find(({ place }) => place.at <= at && (place.end || place.reached >= at))
    if (known !== undefined) return known
    const before = kept.filter(({ state, place }) => state !== null && place.reached < at)
    const nearest = before.reduce<Reached | undefined>(
      (best, one) => (best === undefined || one.place.reached > best.place.reached ? one : best),
      undefined,
    )
    const reached = await replay(task, at, nearest?.state ?? undefined)
    if ((reached.state?.byteLength ?? 0) > MAX_STATE_BYTES) {
      throw new AskeeError('compute/large-state', `expected a state of at most ${MAX_STATE_BYTES} bytes`)
    }
    kept.push(reached)
    let bytes = kept.reduce((sum, { state }) => sum + (state?.byteLength ?? 0), 0)
    while (bytes > KEPT_BYTES) bytes -= kept.shift()?.state?.byteLength ?? 0
    return reached
  }
}
