import { AdaptiveTimeout } from '@askee/compute-protocol/adaptive-timeout'
import {
  bufferedHeartbeatResponseSchema,
  type Heartbeat,
  pacedHeartbeatResponseSchema,
} from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, MAX_BATCH_ENTRIES, MAX_MESSAGE_BYTES } from '@askee/compute-protocol/names'
import { refusalCodeOf } from '@askee/compute-protocol/refusal'
import { BoundedMap, decode, encode, getOrInsert, type Milliseconds, type NodeId } from '@askee/core'
import type { WorkerContext } from '../context.ts'
import type { WorkerLease } from '../leases/state.ts'
import { isUncommitted } from '../limits/capacity.ts'
import { heartbeatListOf } from './admitted.ts'

const MAX_CAMPAIGNS = 64
const MAX_REQUESTERS = 256
/** A heartbeat that could not be delivered is repeated after this fraction of the interval. */
const RETRY_FRACTION = 1 / 4
/** While heartbeats get no response, they are this fraction of that time apart, and at most `MAX_BACKOFF` periods. */
const BACKOFF_FRACTION = 1 / 5
const MAX_BACKOFF = 10

type Protocol = 'pacedHeartbeat' | 'bufferedHeartbeat'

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

interface Schedule {
  readonly requester: NodeId
  /** The campaigns, frozen leases and pause that the last heartbeat reported. A change is reported at once. */
  readonly listed: string
  /** Monotonic time of the next heartbeat. */
  due: Milliseconds
}

/** How fast a requester takes heartbeats. */
interface Pace {
  /** The interval that the requester has set, or 0. */
  interval: Milliseconds
  readonly timeout: AdaptiveTimeout
  /** Monotonic time of the first heartbeat since the last response. */
  unansweredSince: Milliseconds | null
}

/** Sends one heartbeat per consent when it is due, listing the leases that are still held at the time of sending. */
export class HeartbeatSender {
  readonly #context: WorkerContext
  /** Consents whose previous heartbeat is still waiting for bandwidth. */
  readonly #waiting = new Set<string>()
  readonly #schedules = new Map<string, Schedule>()
  readonly #paces = new BoundedMap<NodeId, Pace>(MAX_REQUESTERS)

  constructor(context: WorkerContext) {
    this.#context = context
  }

  intervalOf(requester: NodeId): Milliseconds {
    return this.#paces.get(requester)?.interval ?? 0
  }

  #paceOf(requester: NodeId): Pace {
    const { clock, init } = this.#context
    return getOrInsert(this.#paces, requester, () => ({
      interval: 0,
      timeout: new AdaptiveTimeout(clock, init.requestTimeout),
      unansweredSince: null,
    }))
  }

  /** The delay until the next heartbeat if this one gets no response. A slow requester must not get more of them. */
  #backoffOf(pace: Pace, now: Milliseconds): Milliseconds {
    const { heartbeatPeriod } = this.#context.init
    pace.unansweredSince ??= now
    const periods = Math.floor((BACKOFF_FRACTION * (now - pace.unansweredSince)) / heartbeatPeriod)
    return Math.max(pace.interval, heartbeatPeriod * Math.min(MAX_BACKOFF, periods))
  }

  /** Makes the next heartbeat to a requester, or to all, due at once. Its leases may have been marked as away. */
  hurry(peer?: NodeId): void {
    for (const [consent, { requester }] of this.#schedules) {
      if (peer === undefined || peer === requester) this.#schedules.delete(consent)
    }
  }

  beat(): void {
    const { clock, leases, stopping, isPaused } = this.#context
    const now = clock.monotonic()
    for (const [consent, { due }] of this.#schedules) if (now >= due) this.#schedules.delete(consent)
    for (const [consent, own] of Map.groupBy(leases.all(), (lease) => lease.consent)) {
      const { requester } = own[0] as WorkerLease
      const names = own.flatMap((lease) =>
        heartbeatListOf(leases.state, lease) === 'frozen' ? [lease.campaign, lease.id] : lease.campaign,
      )
      const listed = [...new Set(names), isPaused()].sort().join()
      if (this.#waiting.has(consent) || this.#schedules.get(consent)?.listed === listed) continue
      const schedule = { requester, listed, due: now + this.#backoffOf(this.#paceOf(requester), now) }
      this.#schedules.set(consent, schedule)
      void this.#beatFor(consent, own, schedule, stopping())
    }
  }

  /** Sends the heartbeat for one consent's leases to their requester. Never rejects. */
  async #beatFor(
    consent: string,
    own: readonly WorkerLease[],
    schedule: Schedule,
    signal: AbortSignal,
  ): Promise<void> {
    const { bandwidth, leases, clock, mesh, isPaused } = this.#context
    const { requester } = schedule
    const pace = this.#paceOf(requester)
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
    const held = own.filter(({ id }) => leases.get(id) !== undefined)
    const {
      campaigns: active = [],
      frozen = [],
      waiting = [],
    } = Object.groupBy(held, (lease) => heartbeatListOf(leases.state, lease))
    const send = async (protocol: Protocol, message: object): Promise<void> => {
      if (held.length === 0) return
      try {
        const body = await pace.timeout.run((timeout) =>
          mesh.request(requester, COMPUTE_PROTOCOL_IDS[protocol], encode(message), { timeout, signal }),
        )
        const { drop, interval, priorities } = parseResponse(protocol, body)
        pace.interval = interval
        pace.unansweredSince = null
        schedule.due = clock.monotonic() + interval
        leases.drop(requester, drop)
        const reset = [...new Set(held.map(({ campaign }) => campaign))].map((campaign) => ({
          campaign,
          priority: 0,
        }))
        leases.step({
          type: 'prioritized',
          now: clock.now(),
          from: requester,
          priorities: [...reset, ...priorities],
        })
        leases.setReachable(requester, true)
      } catch (error) {
        const code = refusalCodeOf(error)
        if (code === 'mesh/unsupported-protocol') pace.interval = 0
        if (code !== 'mesh/timeout' && code !== 'mesh/rate-limited') {
          pace.unansweredSince = null
          schedule.due = clock.monotonic() + pace.interval * RETRY_FRACTION
        }
        // If this node is no longer registered, its leases are invalid. After any other failure the next heartbeat may get
        // through; if none does, the requester reassigns the leases.
        if (code === 'compute/not-registered')
          leases.drop(
            requester,
            held.map(({ id }) => id),
          )
        else if (code.startsWith('mesh/')) leases.setReachable(requester, false)
      }
    }
    const paced = { ...buildHeartbeat(active), v: 2, frozen: buildHeartbeat(frozen).campaigns }
    if (held.some(({ isBuffered }) => isBuffered))
      return send('bufferedHeartbeat', {
        ...paced,
        v: 3,
        waiting: buildHeartbeat(waiting).campaigns,
        isPaused: isPaused(),
      })
    await send('pacedHeartbeat', paced)
  }
}

function parseResponse(protocol: Protocol, body: Uint8Array) {
  if (protocol === 'bufferedHeartbeat')
    return decode(body, bufferedHeartbeatResponseSchema, MAX_MESSAGE_BYTES)
  return { priorities: [], ...decode(body, pacedHeartbeatResponseSchema, MAX_MESSAGE_BYTES) }
}
