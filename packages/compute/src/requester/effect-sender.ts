import {
  type Clock,
  decode,
  encode,
  type LeaseId,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Timers,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import type { CoordinatorEffect } from '../coordinator/events.ts'
import { monitorLease, renewLease, stopMonitoring } from '../coordinator/liveness.ts'
import { MAX_RECEIPTS_PER_DOCUMENT, signSettlement } from '../protocol/documents.ts'
import { baseManifestOf } from '../protocol/manifest.ts'
import { assignmentResponseSchema } from '../protocol/messages.ts'
import {
  BATCH_PAYLOAD_BYTES,
  COMPUTE_PROTOCOL_IDS,
  MAX_BATCH_ENTRIES,
  MAX_EMBEDDED_INPUT_BYTES,
  MAX_MESSAGE_BYTES,
} from '../protocol/names.ts'
import { refusalCodeOf } from '../protocol/refusal.ts'
import type { AgreedCheckpointService } from './agreed-checkpoints.ts'
import { BatchQueue } from './batch-queue.ts'
import type { Campaign } from './campaign.ts'
import type { LegacyCheckpointService } from './checkpoints.ts'
import type { Journal } from './journal.ts'
import type { CoordinatorLoop } from './loop.ts'
import type { OutputStore } from './outputs.ts'
import { RevealCollector } from './revealing.ts'

export interface EffectSenderComponents {
  readonly mesh: Mesh
  readonly identity: Identity
  readonly journal: Journal
  readonly outputs: OutputStore
  readonly checkpoints: LegacyCheckpointService
  readonly agreedCheckpoints: AgreedCheckpointService
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

export interface EffectSenderInit {
  /** How long a worker may take to answer one request. */
  readonly requestTimeout: Milliseconds
  /** How long reveals and settlements are retried. */
  readonly retryFor: Milliseconds
  readonly retryDelay: Milliseconds
}

type Assign = CoordinatorEffect & { type: 'assign' }
type Settle = CoordinatorEffect & { type: 'settle' }
interface QueuedAssign {
  readonly effect: Assign
  readonly bytes: Uint8Array | null
}

interface NodeQueues {
  readonly assign: BatchQueue<QueuedAssign>
  readonly reveal: BatchQueue<LeaseId>
  readonly settle: BatchQueue<Settle>
}

/** Sends the coordinator's effects to workers in batches, with one queue per node and message type. */
export class EffectSender {
  readonly #components: EffectSenderComponents
  readonly #init: EffectSenderInit
  readonly #loop: CoordinatorLoop
  readonly #revealCollector: RevealCollector
  readonly #queues = new Map<Campaign, Map<NodeId, NodeQueues>>()

  constructor(components: EffectSenderComponents, init: EffectSenderInit, loop: CoordinatorLoop) {
    this.#components = components
    this.#init = init
    this.#loop = loop
    const ask = (campaign: Campaign, node: NodeId, leases: readonly LeaseId[]): Promise<Uint8Array> =>
      this.#request(campaign, node, COMPUTE_PROTOCOL_IDS.reveal, {
        v: 1,
        campaign: campaign.signed.id,
        leases,
      })
    this.#revealCollector = new RevealCollector({ ...components, loop, ask }, init)
  }

  /** Runs the effects that send messages to workers or change which leases are monitored. Ignores all other effects. */
  carryOut(campaign: Campaign, effects: readonly CoordinatorEffect[]): void {
    const inputs = new Map<number, Uint8Array | null>()
    for (const effect of effects) {
      if (effect.type === 'assign') this.#assign(campaign, effect, inputs)
      else if (effect.type === 'reveal') this.#queuesOf(campaign, effect.node).reveal.push(effect.lease)
      else if (effect.type === 'settle') this.#queuesOf(campaign, effect.node).settle.push(effect)
      else if (effect.type === 'unwatch') stopMonitoring(campaign.liveness, effect.lease)
      else if (effect.type === 'renew')
        renewLease(campaign.liveness, effect.lease, effect.by, this.#components.clock.monotonic())
      else if (effect.type === 'watch') {
        const now = this.#components.clock.monotonic()
        monitorLease(campaign.liveness, effect.lease, effect.node, now, Number.POSITIVE_INFINITY)
      }
    }
  }

  forget(campaign: Campaign): void {
    this.#queues.delete(campaign)
  }

  /**
   * Starts monitoring a new lease and queues its assignment message.
   * @param inputs cache of inputs already read, by task; null for an input that is not sent inline
   */
  #assign(campaign: Campaign, effect: Assign, inputs: Map<number, Uint8Array | null>): void {
    const now = this.#components.clock.monotonic()
    monitorLease(campaign.liveness, effect.lease, effect.node, now, now + effect.expiresIn)
    let bytes = inputs.get(effect.task)
    if (bytes === undefined) {
      const input = campaign.inputs[effect.task]
      const stored = input && this.#components.journal.blob(campaign.signed.id, input)
      bytes = stored !== undefined && stored.byteLength <= MAX_EMBEDDED_INPUT_BYTES ? stored : null
      inputs.set(effect.task, bytes)
    }
    this.#queuesOf(campaign, effect.node).assign.push({ effect, bytes })
  }

  #queuesOf(campaign: Campaign, node: NodeId): NodeQueues {
    let nodes = this.#queues.get(campaign)
    if (nodes === undefined) {
      nodes = new Map()
      this.#queues.set(campaign, nodes)
    }
    let queues = nodes.get(node)
    if (queues === undefined) {
      queues = {
        assign: new BatchQueue<QueuedAssign>(assignBatch, (batch) => this.#sendAssign(campaign, node, batch)),
        reveal: new BatchQueue<LeaseId>(revealBatch, (batch) =>
          this.#revealCollector.reveal(campaign, node, batch),
        ),
        settle: new BatchQueue<Settle>(fullBatch, (batch) => this.#sendSettle(campaign, node, batch)),
      }
      nodes.set(node, queues)
    }
    return queues
  }

  async #sendAssign(campaign: Campaign, node: NodeId, queued: QueuedAssign[]): Promise<void> {
    // An auditor starts from the beginning, because the nodes that it checks made the checkpoints.
    const mayResume = ({ lease }: Assign): boolean => !campaign.state.leases.get(lease)?.isAuditor
    const tasks = queued.filter(({ effect }) => mayResume(effect)).map(({ effect }) => effect.task)
    const saved = await this.#components.checkpoints.give(campaign, node, tasks)
    // Skip leases that ended while they were queued.
    const batch = queued.filter(({ effect }) => campaign.state.leases.get(effect.lease)?.stage === 'live')
    const first = batch[0]
    if (first === undefined) return
    const now = this.#components.clock.now()
    const isCurrent = campaign.state.nodes[node]?.features?.includes('long-tasks') === true
    const signed = isCurrent ? campaign.signed : baseManifestOf(campaign.signed)
    const isOffered = ({ task }: Assign): boolean =>
      campaign.state.config.referee === undefined ||
      campaign.state.tasks[task]?.resumers?.includes(node) === true
    const agreed = batch.map(({ effect }) =>
      isCurrent && mayResume(effect) && isOffered(effect)
        ? this.#components.agreedCheckpoints.lend(campaign, effect)
        : null,
    )
    const about = { manifest: signed.bytes, consent: first.effect.consent }
    const leases = batch.map(({ effect, bytes }) => ({
      lease: effect.lease,
      task: effect.task,
      input: campaign.inputs[effect.task],
      bytes,
      expiresIn: effect.expiresIn,
    }))
    const asked = this.#components.clock.monotonic()
    try {
      let sent: Promise<Uint8Array>
      if (agreed.some((checkpoint) => checkpoint !== null)) {
        const resumed = leases.map((lease, i) => ({ ...lease, checkpoint: agreed[i] }))
        sent = this.#request(campaign, node, COMPUTE_PROTOCOL_IDS.resumeAssign, {
          v: 3,
          ...about,
          leases: resumed,
        })
      } else if (saved.size > 0) {
        const resumed = leases.map((lease) => ({ ...lease, saved: saved.get(lease.task) ?? null }))
        sent = this.#request(campaign, node, COMPUTE_PROTOCOL_IDS.savedAssign, {
          v: 2,
          ...about,
          leases: resumed,
        })
      } else sent = this.#request(campaign, node, COMPUTE_PROTOCOL_IDS.assign, { v: 1, ...about, leases })
      const answer = decode(await sent, assignmentResponseSchema, MAX_MESSAGE_BYTES)
      campaign.routes.reached(node, this.#components.clock.monotonic() - asked)
      if (answer.refused.length > 0) {
        this.#loop.post(campaign, { type: 'refused', now, node, refusals: answer.refused })
      } else this.#loop.touch(campaign)
    } catch (error) {
      const code = refusalCodeOf(error)
      this.#components.logger.debug({ campaign: campaign.signed.id, node, code }, 'assignment not delivered')
      if (code.startsWith('consent/') || code === 'compute/busy') {
        const refusals = leases.map(({ lease }) => ({ lease, code }))
        this.#loop.post(campaign, { type: 'refused', now, node, refusals })
      } else {
        const losses = leases.map(({ lease }) => ({ lease, node, reason: code }))
        this.#loop.post(campaign, { type: 'lost', now, losses })
      }
    }
  }

  async #sendSettle(campaign: Campaign, node: NodeId, batch: Settle[]): Promise<void> {
    const document = signSettlement(this.#components.identity, {
      v: 1,
      campaign: campaign.signed.id,
      settlements: batch.map(({ lease, outcome, credit, receipt }) => ({
        lease,
        outcome,
        receipt,
        credit: BigInt(credit) as never,
      })),
    })
    const until = this.#components.clock.monotonic() + this.#init.retryFor
    while (!campaign.abort.signal.aborted) {
      try {
        await this.#request(campaign, node, COMPUTE_PROTOCOL_IDS.settle, { v: 1, document })
        break
      } catch (error) {
        // The requester has recorded the credit, and the worker drops the lease when it expires.
        if (this.#components.clock.monotonic() >= until || refusalCodeOf(error).startsWith('compute/')) break
        await this.#pause(campaign)
      }
    }
    const leases = batch.map(({ lease }) => lease)
    this.#loop.post(campaign, { type: 'settled', now: this.#components.clock.now(), leases })
  }

  #request(
    campaign: Campaign,
    node: NodeId,
    protocol: (typeof COMPUTE_PROTOCOL_IDS)[keyof typeof COMPUTE_PROTOCOL_IDS],
    body: unknown,
  ): Promise<Uint8Array> {
    return this.#components.mesh.request(node, protocol, encode(body), {
      signal: campaign.abort.signal,
      timeout: this.#init.requestTimeout,
      maxResponseBytes: MAX_MESSAGE_BYTES,
      // Idempotent, because workers deduplicate by lease id.
      repeatable: true,
    })
  }

  async #pause(campaign: Campaign): Promise<void> {
    await this.#components.timers.sleep(this.#init.retryDelay, campaign.abort.signal).catch(() => undefined)
  }
}

/** Returns how many queued assignments go into the next batch. A batch must fit into one message and use a single consent. */
function assignBatch(queue: readonly QueuedAssign[]): number {
  const consent = queue[0]?.effect.consent
  let size = 0
  let count = 0
  for (const { effect, bytes } of queue) {
    size += bytes?.byteLength ?? 0
    if (count > 0 && (size > BATCH_PAYLOAD_BYTES || effect.consent !== consent)) break
    if (++count === MAX_BATCH_ENTRIES) break
  }
  return count
}

function fullBatch(queue: readonly unknown[]): number {
  return Math.min(queue.length, MAX_BATCH_ENTRIES)
}

function revealBatch(queue: readonly unknown[]): number {
  return Math.min(queue.length, MAX_RECEIPTS_PER_DOCUMENT)
}
