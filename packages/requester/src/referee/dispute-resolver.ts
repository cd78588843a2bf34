import {
  type DivergenceInterval,
  narrowDivergence,
  nextBisectionPoints,
  type Pair,
} from '@askee/compute-protocol/disputes/bisect'
import { type FraudProof, verifyFraudProof } from '@askee/compute-protocol/disputes/proof'
import { finalTracePoint } from '@askee/compute-protocol/disputes/replay'
import { traceResponseSchema } from '@askee/compute-protocol/messages'
import {
  BASELINE_MAX_INPUT_BYTES,
  COMPUTE_PROTOCOL_IDS,
  MAX_EMBEDDED_INPUT_BYTES,
  PROTOCOL_LIMITS,
} from '@askee/compute-protocol/names'
import { refusalCodeOf } from '@askee/compute-protocol/refusal'
import { Semaphore } from '@askee/compute-protocol/semaphore'
import { readWholeInput } from '@askee/compute-protocol/stored-input'
import { type TracePoint, verifyTrace } from '@askee/compute-protocol/trace'
import {
  AskeeError,
  decode,
  digestOf,
  encode,
  errorCode,
  errorText,
  type Fuel,
  type LeaseId,
  type Milliseconds,
  type NodeId,
} from '@askee/core'
import { digestOfInput, type ExecutionInput, type Executor } from '@askee/sandbox'
import { type Campaign, openInput } from '../campaigns/campaign.ts'
import type { RequesterContext } from '../context.ts'
import type { CoordinatorEffect, EffectOf } from '../coordinator/state/events.ts'
import type { LeaseRecord } from '../coordinator/state/state.ts'
import { disputingLeasesOf } from '../coordinator/state/task.ts'
import type { DisputeOutcome, Vote } from '../coordinator/state/types.ts'
import type { SignedEvidence } from '../journal/journal.ts'

/**
 * The timeout for a node's answers in a dispute, as a multiple of the time that the slower node took for the task. Answering
 * reruns parts of the task several times. The timeout is capped at the task's time limit, and `STARTUP_ALLOWANCE` is then added.
 */
const TIMEOUT_FACTOR = 3
const STARTUP_ALLOWANCE: Milliseconds = 20_000
/** Once one node has answered a question, the other gets `TIMEOUT_FACTOR` times as long, plus this. */
const STRAGGLER_FLOOR: Milliseconds = 3000
/** Maximum time that a dispute waits in the queue. After that it is dropped, and another replica decides the task. */
const MAX_QUEUE_WAIT: Milliseconds = 20_000
/** A replay can take hours, so a party is asked again only after this fraction of its time so far. */
const POLL_FRACTION = 1 / 16

type SignedClaim = FraudProof['said']

/** The task that is being disputed, and the two nodes that disagree about it. */
interface Dispute {
  readonly campaign: Campaign
  readonly input: ExecutionInput
  readonly parties: Pair<Party>
}

/** One side of a dispute. */
interface Party {
  readonly lease: LeaseRecord
  readonly vote: Vote
  readonly receipts: Uint8Array
  /** Monotonic deadline for all of this party's responses. */
  readonly deadline: Milliseconds
  /** Monotonic deadline for the current request. */
  until: Milliseconds
}

interface Answer {
  readonly document: Uint8Array
  readonly places: readonly TracePoint[]
  readonly state: Uint8Array | null
}

/** Thrown when a party does not respond, which leaves the dispute inconclusive. */
class UnresponsiveError extends Error {
  readonly end: DisputeOutcome['silent'][number]
  constructor(end: DisputeOutcome['silent'][number]) {
    super(end.reason)
    this.end = end
  }
}

/**
 * Determines which of two nodes cheated on a task. Bisects their execution traces to find a step before which the nodes agree
 * and after which they differ. Then runs that step locally.
 */
export class DisputeResolver {
  readonly #ctx: RequesterContext
  readonly #executor: () => Promise<Executor>
  /** Allows one dispute at a time, because each may hold several task states in memory. */
  readonly #semaphore = new Semaphore(1)

  /** @param executor provides the sandbox that runs the disputed step */
  constructor(ctx: RequesterContext, executor: () => Promise<Executor>) {
    this.#ctx = ctx
    this.#executor = executor
  }

  /** Runs the `dispute` effects and ignores all others. */
  carryOut(campaign: Campaign, effects: readonly CoordinatorEffect[]): void {
    for (const effect of effects) if (effect.type === 'dispute') void this.#settle(campaign, effect)
  }

  /** Runs one dispute and reports its outcome to the coordinator. Never rejects: errors make it inconclusive. */
  async #settle(campaign: Campaign, { task, leases }: EffectOf<'dispute'>): Promise<void> {
    const { loop, clock, timers, logger } = this.#ctx
    const { signal } = campaign.abort
    const late = new AbortController()
    const cancel = timers.after(MAX_QUEUE_WAIT, () =>
      late.abort(new Error('the dispute before it takes too long')),
    )
    const documents: SignedEvidence[] = []
    let end: DisputeOutcome = { guilty: [], silent: [] }
    try {
      const either = AbortSignal.any([signal, late.signal])
      end = await this.#semaphore.use(1, () => this.#judge(campaign, task, leases, documents), either)
    } catch (error) {
      if (signal.aborted) return
      if (error instanceof UnresponsiveError) end = { guilty: [], silent: [error.end] }
      logger.debug({ campaign: campaign.signed.id, error: errorText(error) }, 'a dispute proved nothing')
    } finally {
      cancel()
    }
    loop.post(campaign, { type: 'disputed', now: clock.now(), task, leases, ...end }, { documents })
  }

  async #judge(
    campaign: Campaign,
    task: number,
    leases: Pair<LeaseId>,
    evidence: SignedEvidence[],
  ): Promise<DisputeOutcome> {
    // Another dispute may have made this one obsolete while it was queued.
    if (disputingLeasesOf(campaign.state.tasks[task])?.toString() !== leases.toString())
      throw new Error('it is over')
    const input = await openInput(this.#ctx, campaign, task)
    const parties = this.#partiesOf(campaign, leases)
    const dispute = { campaign, input, parties }
    const { module, resources } = campaign.signed.manifest
    const until = mapPair(parties, ({ vote: { output, trap, fuel } }) => {
      const claim = { input: digestOfInput(input), output, trap, fuel: BigInt(fuel) as Fuel }
      return finalTracePoint(claim, module, resources.fuel)
    })
    let divergence: DivergenceInterval = { from: null, until }
    let claims = mapPair(parties, ({ receipts }): SignedClaim => ({ kind: 'receipts', document: receipts }))
    let traces: readonly Uint8Array[] = []
    for (let at = nextBisectionPoints(divergence); at.length > 0; at = nextBisectionPoints(divergence)) {
      const [one, other] = await this.#askBoth(dispute, at)
      const next = narrowDivergence(divergence, [one.places, other.places])
      const documents = [one.document, other.document] as const
      if (next.from !== divergence.from) traces = documents
      if (next.until !== divergence.until)
        claims = mapPair(documents, (document) => ({ kind: 'trace', document }))
      divergence = next
    }
    if (input.byteLength > BASELINE_MAX_INPUT_BYTES) throw new Error('the input is too large for a proof')
    const state = divergence.from && (await this.#stateAt(dispute, divergence.from))
    const executor = await this.#executor()
    const bytes = await this.#ctx.blocks.get(module)
    if (bytes === undefined) throw new Error('the module is not here any more')
    const subject = {
      v: 1,
      manifest: campaign.signed.bytes,
      module: bytes,
      input: await readWholeInput(input),
    } as const
    const guilty: DisputeOutcome['guilty'][number][] = []
    for (const side of [0, 1] as const) {
      const trace = traces[side]
      const from = state && trace ? { state, trace } : null
      const proof = encode({ ...subject, from, said: claims[side] } satisfies FraudProof)
      try {
        await verifyFraudProof(proof, executor)
        evidence.push({ kind: 'proof', bytes: proof })
        guilty.push({ lease: parties[side].lease.id, proof: digestOf(proof) })
      } catch (error) {
        if (errorCode(error) !== 'compute/no-fraud') throw error
      }
    }
    return { guilty, silent: [] }
  }

  #partiesOf(campaign: Campaign, leases: Pair<LeaseId>): Pair<Party> {
    const { journal, clock } = this.#ctx
    const found = mapPair(leases, (id) => {
      const lease = campaign.state.leases.get(id)
      const receipts = lease?.receipt && journal.document(campaign.signed.id, lease.receipt)
      if (!lease?.vote || !receipts) throw new Error('the task was decided meanwhile')
      return { lease, vote: lease.vote, receipts }
    })
    const slowest = Math.max(...found.map(({ lease }) => lease.committedAt - lease.issued))
    // The slower node's turnaround includes its queueing time.
    const allowed = Math.min(TIMEOUT_FACTOR * slowest, campaign.state.config.wallTime)
    const deadline = clock.monotonic() + allowed + STARTUP_ALLOWANCE
    return mapPair(found, (party) => ({ ...party, deadline, until: deadline }))
  }

  /**
   * Requests trace points from both parties. Once one party answers, the other gets only a limited time more, so that a node
   * that committed without computing cannot stall the task.
   */
  #askBoth(dispute: Dispute, at: readonly Fuel[]): Promise<Pair<Answer>> {
    const { clock } = this.#ctx
    const { parties } = dispute
    const since = clock.monotonic()
    for (const party of parties) party.until = party.deadline
    const asked = mapPair(parties, async (party) => {
      const answer = await this.#ask(dispute, party, at, false)
      const now = clock.monotonic()
      const until = now + TIMEOUT_FACTOR * (now - since) + STRAGGLER_FLOOR
      for (const other of parties) other.until = Math.min(other.until, until)
      return answer
    })
    return Promise.all(asked)
  }

  /** Fetches the task's state at a trace point on which both parties agree. */
  #stateAt(dispute: Dispute, { at, digest }: TracePoint): Promise<Uint8Array> {
    const states = dispute.parties.map(async (party) => {
      party.until = party.deadline
      const { state } = await this.#ask(dispute, party, [at], true)
      if (state === null || digestOf(state) !== digest) throw new Error('another state')
      return state
    })
    return Promise.any(states)
  }

  /** Requests trace points from one party, with retries. Throws `UnresponsiveError` if it gives no valid answer. */
  async #ask(dispute: Dispute, party: Party, at: readonly Fuel[], wantsState: boolean): Promise<Answer> {
    const { campaign, input } = dispute
    const { lease } = party
    const { clock, timers, mesh } = this.#ctx
    const { requestTimeout: timeout, retryFor, retryDelay } = this.#ctx.init
    const { signal } = campaign.abort
    const bytes = input.byteLength <= MAX_EMBEDDED_INPUT_BYTES ? await readWholeInput(input) : null
    const question = { campaign: campaign.signed.id, lease: lease.id, input: bytes, at, state: wantsState }
    const body = encode({ v: 1, ...question })
    const { maxResponseBytes } = PROTOCOL_LIMITS.trace
    const askedAt = clock.monotonic()
    let lastResponse = askedAt
    let reason = 'no-trace'
    const backOff = async (): Promise<void> => {
      const now = clock.monotonic()
      const pause = Math.min((now - askedAt) * POLL_FRACTION, party.until - now - retryDelay)
      await timers.sleep(Math.max(0, Math.floor(pause)), signal)
      lastResponse = clock.monotonic()
    }
    while (clock.monotonic() < party.until && campaign.state.leases.get(lease.id) !== undefined) {
      try {
        const options = { signal, timeout, maxResponseBytes }
        const response = await mesh.request(lease.node, COMPUTE_PROTOCOL_IDS.trace, body, options)
        const answer = decode(response, traceResponseSchema, maxResponseBytes)
        if (answer.document !== null) return verifyAnswer(answer.document, answer.state, lease.node, question)
        await backOff()
      } catch (error) {
        signal.throwIfAborted()
        reason = refusalCodeOf(error)
        // No node is at fault; more replicas decide the task.
        if (reason === 'compute/large-state') throw error
        const isBusy = reason === 'compute/busy'
        if (isBusy) await backOff()
        const isTransient = isBusy || reason.startsWith('mesh/')
        if (!isTransient || clock.monotonic() - lastResponse >= retryFor) break
      }
      await timers.sleep(retryDelay, signal)
    }
    throw new UnresponsiveError({ lease: lease.id, reason })
  }
}

function mapPair<T, U>([one, other]: Pair<T>, map: (value: T) => U): Pair<U> {
  return [map(one), map(other)]
}

/** Verifies a signed trace, and throws if it does not match the request. */
function verifyAnswer(
  document: Uint8Array,
  state: Uint8Array | null,
  node: NodeId,
  question: { readonly campaign: string; readonly at: readonly Fuel[] },
): Answer {
  const { value } = verifyTrace(document, node)
  const isOurs = value.node === node && value.campaign === question.campaign
  if (!isOurs || value.places.map(({ at }) => at).join() !== question.at.join()) {
    throw new AskeeError('codec/schema', 'expected the places that were asked for')
  }
  return { document, places: value.places, state }
}
