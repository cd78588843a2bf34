import {
  AskeeError,
  type BlockStore,
  type Clock,
  decode,
  digestOf,
  encode,
  errorCode,
  errorText,
  type Fuel,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Timers,
} from '@askee/core'
import type { Executor } from '@askee/sandbox'
import type { CoordinatorEffect } from '../coordinator/events.ts'
import type { LeaseRecord } from '../coordinator/state.ts'
import type { DisputeOutcome } from '../coordinator/types.ts'
import {
  type DivergenceInterval,
  narrowDivergence,
  nextBisectionPoints,
  type Pair,
} from '../disputes/bisect.ts'
import { encodeFraudProof, type FraudProof, verifyFraudProof } from '../disputes/proof.ts'
import { finalTracePoint } from '../disputes/replay.ts'
import { traceResponseSchema } from '../protocol/messages.ts'
import { COMPUTE_PROTOCOL_IDS, MAX_EMBEDDED_INPUT_BYTES, PROTOCOL_LIMITS } from '../protocol/names.ts'
import { refusalCodeOf } from '../protocol/refusal.ts'
import { type TracePoint, verifyTrace } from '../protocol/trace.ts'
import { Semaphore } from '../semaphore.ts'
import { type Campaign, readInput } from './campaign.ts'
import type { Journal, SignedEvidence } from './journal.ts'
import type { CoordinatorLoop } from './loop.ts'

/**
 * Nodes get this multiple of the slower node's time for the task to answer trace requests, because answering reruns parts of
 * the task several times. The product is capped at the task's time limit, and `STARTUP_ALLOWANCE` is then added.
 */
const TIMEOUT_FACTOR = 3
const STARTUP_ALLOWANCE: Milliseconds = 20_000
const STRAGGLER_FLOOR: Milliseconds = 3000
/** Maximum time that a dispute waits in the queue. After that it is dropped, and another replica decides the task. */
const MAX_QUEUE_WAIT: Milliseconds = 20_000

type Dispute = CoordinatorEffect & { type: 'dispute' }
type SignedClaim = FraudProof['said']

export interface DisputeResolverComponents {
  readonly mesh: Mesh
  readonly journal: Journal
  readonly blocks: BlockStore
  readonly loop: CoordinatorLoop
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  /** Provides the executor that runs the disputed step locally. */
  readonly executor: () => Promise<Executor>
}

export interface DisputeResolverInit {
  readonly requestTimeout: Milliseconds
  /** How long an unresponsive node is retried, and the delay between attempts. */
  readonly retryFor: Milliseconds
  readonly retryDelay: Milliseconds
}

/** One side of a dispute. */
interface Party {
  readonly lease: LeaseRecord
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
  readonly #components: DisputeResolverComponents
  readonly #init: DisputeResolverInit
  /** Allows one dispute at a time, because each may hold several task states in memory. */
  readonly #semaphore = new Semaphore(1)

  constructor(components: DisputeResolverComponents, init: DisputeResolverInit) {
    this.#components = components
    this.#init = init
  }

  /** Runs the `dispute` effects and ignores all others. */
  carryOut(campaign: Campaign, effects: readonly CoordinatorEffect[]): void {
    for (const effect of effects) if (effect.type === 'dispute') void this.#settle(campaign, effect)
  }

  /** Runs one dispute and reports its outcome to the coordinator. Never rejects: errors make it inconclusive. */
  async #settle(campaign: Campaign, dispute: Dispute): Promise<void> {
    const { loop, clock, timers, logger } = this.#components
    const { signal } = campaign.abort
    const late = new AbortController()
    const cancel = timers.after(MAX_QUEUE_WAIT, () =>
      late.abort(new Error('the dispute before it takes too long')),
    )
    const documents: SignedEvidence[] = []
    let end: DisputeOutcome = { guilty: [], silent: [] }
    try {
      const either = AbortSignal.any([signal, late.signal])
      end = await this.#semaphore.use(1, () => this.#judge(campaign, dispute, documents), either)
    } catch (error) {
      if (signal.aborted) return
      if (error instanceof UnresponsiveError) end = { guilty: [], silent: [error.end] }
      logger.debug({ campaign: campaign.signed.id, error: errorText(error) }, 'a dispute proved nothing')
    } finally {
      cancel()
    }
    loop.post(
      campaign,
      { type: 'disputed', now: clock.now(), task: dispute.task, leases: dispute.leases, ...end },
      { documents },
    )
  }

  async #judge(
    campaign: Campaign,
    { task, leases }: Dispute,
    evidence: SignedEvidence[],
  ): Promise<DisputeOutcome> {
    // Another dispute may have made this one obsolete while it was queued.
    if (campaign.state.tasks[task]?.dispute?.toString() !== leases.toString()) throw new Error('it is over')
    const input = await readInput(this.#components, campaign, task)
    const parties = this.#partiesOf(campaign, leases)
    const { module, resources } = campaign.signed.manifest
    const ends = parties.map(({ lease }) => {
      const { output, trap, fuel } = lease.vote as NonNullable<LeaseRecord['vote']>
      return finalTracePoint(
        { input: digestOf(input), output, trap, fuel: BigInt(fuel) as Fuel },
        module,
        resources.fuel,
      )
    })
    let divergence: DivergenceInterval = { from: null, until: ends as unknown as Pair<TracePoint> }
    let signedClaims: readonly SignedClaim[] = parties.map(({ receipts }) => ({
      kind: 'receipts',
      document: receipts,
    }))
    let traces: readonly Uint8Array[] = []
    for (let at = nextBisectionPoints(divergence); at.length > 0; at = nextBisectionPoints(divergence)) {
      const answers = await this.#askBoth(campaign, parties, input, at)
      const next = narrowDivergence(
        divergence,
        answers.map(({ places }) => places) as unknown as Pair<readonly TracePoint[]>,
      )
      const documents = answers.map(({ document }) => document)
      if (next.from !== divergence.from) traces = documents
      if (next.until !== divergence.until)
        signedClaims = documents.map((document) => ({ kind: 'trace', document }))
      divergence = next
    }
    const state = divergence.from && (await this.#stateAt(campaign, parties, input, divergence.from))
    const executor = await this.#components.executor()
    const bytes = (await this.#components.blocks.get(module)) ?? fail('the module')
    const guilty: DisputeOutcome['guilty'][number][] = []
    for (const [index, { lease }] of parties.entries()) {
      const trace = traces[index]
      const proof = encodeFraudProof({
        v: 1,
        manifest: campaign.signed.bytes,
        module: bytes,
        input,
        from: state && trace ? { state, trace } : null,
        said: signedClaims[index] as SignedClaim,
      })
      const isProven = await verifyFraudProof(proof, executor).then(
        () => true,
        (error: unknown) => {
          if (errorCode(error) === 'compute/no-fraud') return false
          throw error
        },
      )
      if (!isProven) continue
      evidence.push({ kind: 'proof', bytes: proof })
      guilty.push({ lease: lease.id, proof: digestOf(proof) })
    }
    return { guilty, silent: [] }
  }

  #partiesOf(campaign: Campaign, leases: Dispute['leases']): Pair<Party> {
    const { journal, clock } = this.#components
    const found = leases.flatMap((id) => {
      const lease = campaign.state.leases.get(id)
      const receipts = lease?.receipt && journal.document(campaign.signed.id, lease.receipt)
      return lease?.vote && receipts ? [{ lease, receipts }] : []
    })
    if (found.length < leases.length) throw new Error('the task was decided meanwhile')
    const slowest = Math.max(...found.map(({ lease }) => lease.committedAt - lease.issued))
    // The slower node's turnaround includes its queueing time.
    const allowed = Math.min(TIMEOUT_FACTOR * slowest, campaign.state.config.wallTime)
    const deadline = clock.monotonic() + allowed + STARTUP_ALLOWANCE
    return found.map((party) => ({ ...party, deadline, until: deadline })) as unknown as Pair<Party>
  }

  /**
   * Requests trace points from both parties. Once one party answers, the other gets only a limited time more, so that a node
   * that committed without computing cannot stall the task.
   */
  #askBoth(
    campaign: Campaign,
    parties: Pair<Party>,
    input: Uint8Array,
    at: readonly Fuel[],
  ): Promise<Answer[]> {
    const { clock } = this.#components
    const since = clock.monotonic()
    for (const party of parties) party.until = party.deadline
    const asked = parties.map(async (party) => {
      const answer = await this.#ask(campaign, party, input, at, false)
      const now = clock.monotonic()
      const until = now + TIMEOUT_FACTOR * (now - since) + STRAGGLER_FLOOR
      for (const other of parties) other.until = Math.min(other.until, until)
      return answer
    })
    return Promise.all(asked)
  }

  /** Fetches the task's state at a trace point on which both parties agree. */
  async #stateAt(
    campaign: Campaign,
    parties: Pair<Party>,
    input: Uint8Array,
    { at, digest }: TracePoint,
  ): Promise<Uint8Array> {
    const { state } = await Promise.any(
      parties.map(async (party) => {
        party.until = party.deadline
        const answer = await this.#ask(campaign, party, input, [at], true)
        if (answer.state === null || digestOf(answer.state) !== digest) throw new Error('another state')
        return answer
      }),
    )
    return state as Uint8Array
  }

  /**
   * Requests trace points from one party, with retries.
   * @throws UnresponsiveError
   */
  async #ask(
    campaign: Campaign,
    party: Party,
    input: Uint8Array,
    at: readonly Fuel[],
    wantsState: boolean,
  ): Promise<Answer> {
    const { lease } = party
    const { clock, timers, mesh } = this.#components
    const { requestTimeout: timeout, retryFor, retryDelay } = this.#init
    const { signal } = campaign.abort
    const bytes = input.byteLength <= MAX_EMBEDDED_INPUT_BYTES ? input : null
    const question = {
      v: 1,
      campaign: campaign.signed.id,
      lease: lease.id,
      input: bytes,
      at,
      state: wantsState,
    }
    const body = encode(question)
    const { maxResponseBytes } = PROTOCOL_LIMITS.trace
    let lastResponse = clock.monotonic()
    let reason = 'no-trace'
    while (clock.monotonic() < party.until && campaign.state.leases.get(lease.id) !== undefined) {
      try {
        const options = { signal, timeout, maxResponseBytes }
        const answer = decode(
          await mesh.request(lease.node, COMPUTE_PROTOCOL_IDS.trace, body, options),
          traceResponseSchema,
          maxResponseBytes,
        )
        lastResponse = clock.monotonic()
        if (answer.document !== null) return verifyAnswer(answer.document, answer.state, lease.node, question)
      } catch (error) {
        signal.throwIfAborted()
        reason = refusalCodeOf(error)
        // No node is at fault; more replicas decide the task.
        if (reason === 'compute/large-state') throw error
        const isBusy = reason === 'compute/busy'
        if (isBusy) lastResponse = clock.monotonic()
        const isTransient = isBusy || reason.startsWith('mesh/')
        if (!isTransient || clock.monotonic() - lastResponse >= retryFor) break
      }
      await timers.sleep(retryDelay, signal)
    }
    throw new UnresponsiveError({ lease: lease.id, reason })
  }
}

function fail(what: string): never {
  throw new Error(`${what} is not here any more`)
}

/**
 * Verifies a signed trace.
 * @throws AskeeError if it does not match the request
 */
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
