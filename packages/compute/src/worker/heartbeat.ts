import { decode, encode, type LeaseId } from '@askee/core'
import { type Heartbeat, leasesToDropSchema } from '../protocol/messages.ts'
import { COMPUTE_PROTOCOL_IDS, MAX_BATCH_ENTRIES, MAX_MESSAGE_BYTES } from '../protocol/names.ts'
import { refusalCodeOf } from '../protocol/refusal.ts'
import { isUncommitted } from './capacity.ts'
import type { WorkerContext } from './context.ts'
import type { WorkerLease } from './state.ts'

const MAX_CAMPAIGNS = 64

/**
 * Builds the heartbeat for one requester. The list of leases may be truncated, and the requester treats an omitted uncommitted
 * lease as lost, so uncommitted leases come first. Committed leases are listed only so that the requester can say which results
 * it no longer needs.
 */
export function buildHeartbeat(leases: readonly Pick<WorkerLease, 'id' | 'campaign' | 'stage'>[]): Heartbeat {
  const ordered = [...leases.filter(isUncommitted), ...leases.filter((lease) => !isUncommitted(lease))]
  const campaigns = [...Map.groupBy(ordered, ({ campaign }) => campaign)]
    .slice(0, MAX_CAMPAIGNS)
    .map(([campaign, own]) => ({ campaign, leases: own.slice(0, MAX_BATCH_ENTRIES).map(({ id }) => id) }))
  return { v: 1, campaigns }
}

/** Sends one heartbeat per consent, listing the leases that are still held at the time of sending. */
export class HeartbeatSender {
  readonly #context: WorkerContext
  /** Consents whose previous heartbeat is still waiting for bandwidth. */
  readonly #waiting = new Set<string>()

  constructor(context: WorkerContext) {
    this.#context = context
  }

  beat(): void {
    const { leases, stopping } = this.#context
    for (const [consent, own] of Map.groupBy(leases.all(), (lease) => lease.consent)) {
      if (!this.#waiting.has(consent)) void this.#beatFor(consent, own, stopping())
    }
  }

  /** Sends the heartbeat for one consent's leases to their requester. Never rejects. */
  async #beatFor(consent: string, own: readonly WorkerLease[], signal: AbortSignal): Promise<void> {
    const { bandwidth, leases, allowedWork, supports } = this.#context
    // An approximate upper bound for the heartbeat and its response. A lease takes 34 bytes, a campaign 80.
    const bytes = 512 + 40 * Math.min(own.length, MAX_CAMPAIGNS * MAX_BATCH_ENTRIES)
    this.#waiting.add(consent)
    try {
      await bandwidth.take(consent, bytes, 'message', { signal })
    } catch {
      return
    } finally {
      this.#waiting.delete(consent)
    }
    const { active = [], frozen = [] } = Object.groupBy(
      own.filter(({ id }) => leases.get(id) !== undefined),
      ({ stage }) => (allowedWork() === 'frozen' && stage === 'running' ? 'frozen' : 'active'),
    )
    await this.#send('heartbeat', active, signal)
    // Older requesters get no heartbeat for frozen tasks, as if the machine were asleep.
    if (frozen[0] !== undefined && supports(frozen[0].requester, 'frozen-tasks'))
      await this.#send('frozen', frozen, signal)
  }

  async #send(protocol: 'heartbeat' | 'frozen', own: WorkerLease[], signal: AbortSignal): Promise<void> {
    const { mesh, leases, init } = this.#context
    const requester = own[0]?.requester
    if (requester === undefined) return
    const options = { timeout: init.requestTimeout, signal }
    let dropped: readonly LeaseId[] = []
    try {
      const body = encode(buildHeartbeat(own))
      const response = await mesh.request(requester, COMPUTE_PROTOCOL_IDS[protocol], body, options)
      dropped = decode(response, leasesToDropSchema, MAX_MESSAGE_BYTES).drop
    } catch (error) {
      // If this node is no longer registered, its leases are invalid. After any other failure the next heartbeat may get
      // through; if none does, the requester reassigns the leases.
      if (refusalCodeOf(error) === 'compute/not-registered') dropped = own.map(({ id }) => id)
    }
    leases.drop(requester, dropped)
  }
}
