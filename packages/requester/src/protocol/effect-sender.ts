import { AdaptiveTimeout } from '@askee/compute-protocol/adaptive-timeout'
import { MAX_RECEIPTS_PER_DOCUMENT, signSettlement } from '@askee/compute-protocol/documents'
import { assignmentResponseSchema } from '@askee/compute-protocol/messages'
import {
  COMPUTE_PROTOCOL_IDS,
  MAX_BATCH_ENTRIES,
  MAX_EMBEDDED_INPUT_BYTES,
  MAX_MESSAGE_BYTES,
} from '@askee/compute-protocol/names'
import { refusalCodeOf } from '@askee/compute-protocol/refusal'
import { Semaphore } from '@askee/compute-protocol/semaphore'
import { decode, encode, type Fuel, getOrInsert, type LeaseId, type NodeId } from '@askee/core'
import { isAdmitted } from '../admission/campaign-access.ts'
import type { AdmissionService } from '../admission/service.ts'
import type { Campaign } from '../campaigns/campaign.ts'
import type { RequesterContext } from '../context.ts'
import {
  isBeingSent,
  monitorLease,
  recordDelivery,
  renewLease,
  stopMonitoring,
} from '../coordinator/liveness.ts'
import { verificationPolicyOf } from '../coordinator/policies/index.ts'
import type { CoordinatorEffect, EffectOf } from '../coordinator/state/events.ts'
import { retryDelayOf } from '../init.ts'
import type { AgreedCheckpointService } from '../transfers/agreed-checkpoints.ts'
import { BatchBudget } from './batch-budget.ts'
import { BatchQueue } from './batch-queue.ts'
import { RevealCollector } from './revealing.ts'

/**
 * A node's first assignment opens a session and leads to the download of the module. With only this many at a time, a crowd starts
 * as fast as the requester's CPU and uplink allow, instead of timing out together.
 */
const CONCURRENT_FIRST_ASSIGNMENTS = 16
/** The size that a node's first reveal assumes for each output. */
const ASSUMED_OUTPUT_BYTES = 16 * 1024

type Assign = EffectOf<'assign'>
type Settle = EffectOf<'settle'>
type Protocol = keyof typeof COMPUTE_PROTOCOL_IDS

interface QueuedAssign {
  readonly effect: Assign
  readonly bytes: Uint8Array | null
}

interface NodeQueues {
  /** The timeout of the requests whose responses the coordinator needs. */
  readonly timeout: AdaptiveTimeout
  readonly budgets: Record<'inputs' | 'outputs', BatchBudget>
  /** The size of the node's last reveal response for each requested lease. */
  bytesPerReveal: number
  readonly assign: BatchQueue<QueuedAssign>
  readonly reveal: BatchQueue<LeaseId>
  readonly recall: BatchQueue<LeaseId>
  readonly settle: BatchQueue<Settle>
}

/** Sends the coordinator's effects to workers in batches, with one queue per node and message type. */
export class EffectSender {
  readonly #ctx: RequesterContext
  readonly #agreed: AgreedCheckpointService
  readonly #admissions: AdmissionService
  readonly #reveals: RevealCollector
  readonly #queues = new Map<Campaign, Map<NodeId, NodeQueues>>()
  readonly #firstAssignments = new Semaphore(CONCURRENT_FIRST_ASSIGNMENTS)

  constructor(ctx: RequesterContext, agreed: AgreedCheckpointService, admissions: AdmissionService) {
    this.#admissions = admissions
    this.#ctx = ctx
    this.#agreed = agreed
    this.#reveals = new RevealCollector(
      ctx,
      async (campaign, node, leases) => {
        const queues = this.#queuesOf(campaign, node)
        const response = await this.#ask(campaign, node, 'reveal', {
          v: 1,
          campaign: campaign.signed.id,
          leases,
        })
        queues.bytesPerReveal = response.byteLength / leases.length
        return response
      },
      (campaign, { node, id }) => {
        if (this.#queues.has(campaign)) this.#queuesOf(campaign, node).reveal.push(id)
      },
    )
  }

  /** Runs the effects that send messages to workers or change which leases are monitored. Ignores all other effects. */
  carryOut(campaign: Campaign, effects: readonly CoordinatorEffect[]): void {
    const { clock } = this.#ctx
    const { liveness } = campaign
    const inputs = new Map<number, Uint8Array | null>()
    for (const effect of effects) {
      if (
        (effect.type === 'settle' || effect.type === 'lease-lost') &&
        !campaign.state.leases.get(effect.lease)
      )
        void this.#ctx.outputs.discardPartial(effect.lease)
      if (effect.type === 'assign') this.#assign(campaign, effect, inputs)
      else if (effect.type === 'reveal') this.#queuesOf(campaign, effect.node).reveal.push(effect.lease)
      else if (effect.type === 'recall') this.#queuesOf(campaign, effect.node).recall.push(effect.lease)
      else if (effect.type === 'settle') this.#queuesOf(campaign, effect.node).settle.push(effect)
      else if (effect.type === 'unwatch') stopMonitoring(liveness, effect.lease)
      else if (effect.type === 'renew') renewLease(liveness, effect.lease, effect.by, clock.monotonic())
      else if (effect.type === 'watch')
        monitorLease(liveness, effect.lease, effect.node, clock.monotonic(), Number.POSITIVE_INFINITY)
    }
  }

  forget(campaign: Campaign): void {
    this.#queues.delete(campaign)
  }

  /**
   * Queues the assignment message of a new lease.
   * @param inputs cache of inputs already read, by task; null for an input that is not sent inline
   */
  #assign(campaign: Campaign, effect: Assign, inputs: Map<number, Uint8Array | null>): void {
    let bytes = inputs.get(effect.task)
    if (bytes === undefined) {
      const input = campaign.inputs[effect.task]
      const stored = input && this.#ctx.journal.blob(campaign.signed.id, input)
      bytes = stored !== undefined && stored.byteLength <= MAX_EMBEDDED_INPUT_BYTES ? stored : null
      inputs.set(effect.task, bytes)
    }
    this.#queuesOf(campaign, effect.node).assign.push({ effect, bytes })
  }

  #queuesOf(campaign: Campaign, node: NodeId): NodeQueues {
    const nodes = getOrInsert(this.#queues, campaign, () => new Map())
    const takeReveals = (): number => revealBatch(nodes.get(node) as NodeQueues)
    return getOrInsert(nodes, node, () => ({
      timeout: new AdaptiveTimeout(this.#ctx.clock, this.#ctx.init.requestTimeout),
      budgets: { inputs: new BatchBudget(), outputs: new BatchBudget() },
      bytesPerReveal: Math.min(ASSUMED_OUTPUT_BYTES, campaign.signed.manifest.resources.outputBytes),
      assign: this.#createAssignQueue(campaign, node),
      reveal: new BatchQueue<LeaseId>(takeReveals, async (batch) => {
        await campaign.reconnecting.wait(node)
        await this.#reveals.reveal(campaign, node, batch)
      }),
      recall: new BatchQueue<LeaseId>(fullBatch, async (leases) => {
        await campaign.reconnecting.wait(node)
        // If the request fails, the tasks get backup replicas.
        await this.#request(
          campaign,
          node,
          'recall',
          encode({ v: 1, campaign: campaign.signed.id, leases }),
        ).catch(() => undefined)
      }),
      settle: new BatchQueue<Settle>(fullBatch, (batch) => this.#sendSettle(campaign, node, batch)),
    }))
  }

  #createAssignQueue(campaign: Campaign, node: NodeId): BatchQueue<QueuedAssign> {
    let isFirst = true
    const take = (queue: readonly QueuedAssign[]): number =>
      assignBatch(queue, this.#queues.get(campaign)?.get(node)?.budgets.inputs.bytes ?? 0)
    return new BatchQueue(take, (batch) => {
      const send = (): Promise<void> => this.#sendAssign(campaign, node, batch)
      if (!isFirst) return send()
      isFirst = false
      return this.#firstAssignments.use(1, send)
    })
  }

  /**
   * Starts monitoring the leases, and sends them to their node. After a timeout they are sent again, because a slow node has
   * probably accepted them. `findLostLeases` decides when the node is gone.
   */
  async #sendAssign(campaign: Campaign, node: NodeId, queued: QueuedAssign[]): Promise<void> {
    const { clock, loop, logger } = this.#ctx
    const { liveness } = campaign
    const isLive = ({ effect }: QueuedAssign): boolean =>
      campaign.state.leases.get(effect.lease)?.stage === 'live'
    const sentAt = clock.monotonic()
    for (const { effect } of queued.filter(isLive)) {
      if (!liveness.leases.has(effect.lease))
        monitorLease(liveness, effect.lease, node, sentAt, sentAt + effect.expiresIn, 'sending')
    }
    const isUnconfirmed = (one: QueuedAssign): boolean =>
      isLive(one) && isBeingSent(liveness, one.effect.lease)
    // An auditor starts from the beginning, because the nodes that it checks made the checkpoints.
    const mayResume = ({ lease }: Assign): boolean => !campaign.state.leases.get(lease)?.isAuditor
    const { state } = campaign
    // Skip leases that ended or were confirmed while they were queued.
    const batch = queued.filter(isUnconfirmed)
    const first = batch[0]
    if (first === undefined) return
    // The node may have been removed since the assignment round, or its certificate may have expired.
    if (!isAdmitted(this.#ctx.admission, campaign, node)) return this.#admissions.expel(campaign, [node])
    const isOffered = ({ task }: Assign): boolean =>
      !verificationPolicyOf(state.config).arbiter.runsTasks ||
      state.tasks[task]?.checkpoints.resumers.includes(node) === true
    const agreed = batch.map(({ effect }) =>
      mayResume(effect) && isOffered(effect) ? this.#agreed.lend(campaign, effect) : null,
    )
    const about = { manifest: campaign.signed.bytes, consent: first.effect.consent }
    const leases = batch.map(({ effect: { lease, task, expiresIn }, bytes }) => {
      return { lease, task, input: campaign.inputs[task], bytes, expiresIn }
    })
    const asked = clock.monotonic()
    try {
      let sent: Promise<Uint8Array>
      if (agreed.some((checkpoint) => checkpoint !== null)) {
        const resumed = leases.map((lease, i) => ({ ...lease, checkpoint: agreed[i] }))
        sent = this.#ask(campaign, node, 'resumeAssign', { v: 3, ...about, leases: resumed })
      } else sent = this.#ask(campaign, node, 'assign', { v: 1, ...about, leases })
      const { refused } = decode(await sent, assignmentResponseSchema, MAX_MESSAGE_BYTES)
      campaign.routes.reached(node, clock.monotonic() - asked)
      for (const { lease } of leases) recordDelivery(liveness, lease, 'sent', clock.monotonic())
      if (refused.length > 0)
        loop.post(campaign, { type: 'refused', now: clock.now(), node, refusals: refused })
      else loop.touch(campaign)
    } catch (error) {
      const code = refusalCodeOf(error)
      logger.debug({ campaign: campaign.signed.id, node, code }, 'assignment not delivered')
      const unconfirmed = batch.filter(isUnconfirmed)
      if (code === 'mesh/timeout')
        for (const one of unconfirmed) this.#queuesOf(campaign, node).assign.push(one)
      else
        this.#loseUndelivered(
          campaign,
          node,
          unconfirmed.map(({ effect }) => effect.lease),
          code,
        )
    }
  }

  #loseUndelivered(campaign: Campaign, node: NodeId, leases: readonly LeaseId[], code: string): void {
    const { clock, loop } = this.#ctx
    const now = clock.now()
    for (const lease of leases) recordDelivery(campaign.liveness, lease, 'unknown', clock.monotonic())
    if (code.startsWith('consent/') || code === 'compute/busy')
      loop.post(campaign, { type: 'refused', now, node, refusals: leases.map((lease) => ({ lease, code })) })
    else
      loop.post(campaign, {
        type: 'lost',
        now,
        losses: leases.map((lease) => ({ lease, node, reason: code })),
      })
  }

  async #sendSettle(campaign: Campaign, node: NodeId, batch: Settle[]): Promise<void> {
    const { identity, clock, timers, loop, init } = this.#ctx
    const settlements = batch.map(({ lease, outcome, credit, receipt }) => {
      return { lease, outcome, receipt, credit: BigInt(credit) as Fuel }
    })
    const document = signSettlement(identity, { v: 1, campaign: campaign.signed.id, settlements })
    await campaign.reconnecting.wait(node)
    const until = clock.monotonic() + init.retryFor
    for (let failures = 0; !campaign.abort.signal.aborted; failures++) {
      try {
        await this.#request(campaign, node, 'settle', encode({ v: 1, document }))
        break
      } catch (error) {
        // The requester has recorded the credit, and the worker drops the lease when it expires.
        if (clock.monotonic() >= until || refusalCodeOf(error).startsWith('compute/')) break
        await timers.sleep(retryDelayOf(init, failures), campaign.abort.signal).catch(() => undefined)
      }
    }
    loop.post(campaign, { type: 'settled', now: clock.now(), leases: batch.map(({ lease }) => lease) })
  }

  /** Like `#request`, with a timeout and batch sizes that adapt to the node. */
  async #ask(campaign: Campaign, node: NodeId, protocol: Protocol, message: object): Promise<Uint8Array> {
    const { clock } = this.#ctx
    const { timeout, budgets } = this.#queuesOf(campaign, node)
    const [body, sentAt] = [encode(message), clock.monotonic()]
    const response = await timeout.run((limit) => this.#request(campaign, node, protocol, body, limit))
    const elapsed = clock.monotonic() - sentAt
    const roundTrip = campaign.roundTrips.get(node)
    campaign.roundTrips.set(node, Math.min(elapsed, roundTrip ?? elapsed))
    budgets.inputs.record(body.byteLength, elapsed - (roundTrip ?? 0))
    budgets.outputs.record(response.byteLength, elapsed - (roundTrip ?? 0))
    return response
  }

  #request(
    { abort }: Campaign,
    node: NodeId,
    protocol: Protocol,
    body: Uint8Array,
    timeout = this.#ctx.init.requestTimeout,
  ): Promise<Uint8Array> {
    return this.#ctx.mesh.request(node, COMPUTE_PROTOCOL_IDS[protocol], body, {
      signal: abort.signal,
      timeout,
      maxResponseBytes: MAX_MESSAGE_BYTES,
      // Idempotent, because workers deduplicate by lease id.
      repeatable: true,
    })
  }
}

/** Returns how many queued assignments go into the next batch. A batch must fit into one message and use a single consent. */
function assignBatch(queue: readonly QueuedAssign[], maxBytes: number): number {
  const consent = queue[0]?.effect.consent
  let size = 0
  let count = 0
  for (const { effect, bytes } of queue) {
    size += bytes?.byteLength ?? 0
    if (count > 0 && (size > maxBytes || effect.consent !== consent)) break
    if (++count === MAX_BATCH_ENTRIES) break
  }
  return count
}

const fullBatch = (): number => MAX_BATCH_ENTRIES

function revealBatch({ budgets, bytesPerReveal }: NodeQueues): number {
  return Math.max(1, Math.min(MAX_RECEIPTS_PER_DOCUMENT, Math.floor(budgets.outputs.bytes / bytesPerReveal)))
}
