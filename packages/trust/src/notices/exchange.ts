import {
  AskeeError,
  type Clock,
  decode,
  encode,
  errorText,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  type Startable,
  type Timers,
  type TopicName,
  type TopicRules,
  toHex,
} from '@askee/core'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import type { Identity } from '@askee/keys'
import { z } from 'zod'
import { createCatchUp, SHORT_ID_BYTES, shortIdSchema } from '../catch-up.ts'
import type { ReportExchange } from '../reports/exchange.ts'
import {
  isNoticeCurrent,
  MAX_NOTICE_BYTES,
  MAX_NOTICE_ENTRIES,
  type NoticeEntry,
  signNotice,
  verifyNotice,
} from './notice.ts'
import { NOTICE_QUOTA, NoticeStore, type NoticeStoreComponents } from './notice-store.ts'

export const NOTICES_TOPIC: TopicName = '/askee/topic/zones/1'
/** Protocol for requesting the notices that the caller lacks. */
const NOTICES_PROTOCOL: ProtocolName = '/askee/trust/zones/1'

/** Nodes that are exposed within this time share a notice. */
const BATCH_DELAY: Milliseconds = 1000
/** Minimum interval between two notices of this node. */
const NOTICE_INTERVAL: Milliseconds = 5000
const NOTICES_PER_RESPONSE = 64
/** Request timeout, enough for a full response over a third of 0.5 Mbit/s. */
const TIMEOUT_MS = 60_000
const MAX_RESPONSES = (2 * NOTICE_QUOTA) / NOTICES_PER_RESPONSE
const MAX_KNOWN = 8 * NOTICE_QUOTA
export const LIMITS: ProtocolLimits = {
  maxRequestBytes: 64 + MAX_KNOWN * (SHORT_ID_BYTES + 1),
  maxResponseBytes: 64 + NOTICES_PER_RESPONSE * (MAX_NOTICE_BYTES + 8),
  ratePerSecond: 0.1,
  burst: 2 * MAX_RESPONSES,
  concurrency: 2,
}

export const requestSchema = z.strictObject({ v: z.literal(1), known: z.array(shortIdSchema).max(MAX_KNOWN) })
export const responseSchema = z.strictObject({
  notices: z.array(z.instanceof(Uint8Array)).max(NOTICES_PER_RESPONSE),
})

/** Returns the gossip topic for zone notices with its validation rules. A node may publish only its own notices. */
export function createNoticeTopicRules(clock: Pick<Clock, 'now'>): ReadonlyMap<TopicName, TopicRules> {
  const rules: TopicRules = {
    maxBytes: MAX_NOTICE_BYTES,
    expectedRatePerSecond: 0.1,
    authorRatePerSecond: 1000 / NOTICE_INTERVAL,
    authorBurst: 5,
    validate({ from, body }) {
      const notice = verifyNotice(body)
      if (notice.issuer !== from) return 'reject'
      return isNoticeCurrent(notice, clock.now()) ? 'accept' : 'ignore'
    },
  }
  return new Map([[NOTICES_TOPIC, rules]])
}

export interface NoticeExchangeComponents extends Omit<NoticeStoreComponents, 'self'> {
  readonly mesh: Mesh
  readonly identity: Identity
  readonly clock: Clock
  readonly timers: Timers
  /** Fetches a followed requester's report, whenever its notices are fetched. */
  readonly reports?: Pick<ReportExchange, 'fetch'>
}

/** Publishes a notice for each node that this one finds lying, and collects the notices of others. */
export interface NoticeExchange extends Startable {
  readonly store: Pick<NoticeStore, 'list' | 'about' | 'sourceOf' | 'following' | 'added'>
  /** Applies the requester's stored notices, and fetches the rest and its report. @throws AskeeError `trust/self` */
  follow(requester: NodeId): void
  /** Also ends the quarantines that the requester caused. @throws AskeeError `trust/not-followed`, `trust/fleet` */
  unfollow(requester: NodeId): void
  /** Applies a change of the fleet's requesters now, instead of within a minute. */
  refresh(): void
  /** Announces that this node serves a proof against `node`. Returns false if the node's consent or zone does not allow that. */
  announceProof(node: NodeId): boolean
}

export function createNoticeExchange(components: NoticeExchangeComponents): NoticeExchange {
  const { mesh, identity, trust, clock, timers, logger } = components
  const store = new NoticeStore({ ...components, self: identity.id })
  const catchUp = createCatchUp(components, fetchNotices)
  const pending = new Map<NodeId, NoticeEntry>()
  const cleanup: (() => void)[] = []
  let cancelPublish: (() => void) | undefined

  async function fetchNotices(peer: NodeId, signal: AbortSignal): Promise<void> {
    const { maxResponseBytes } = LIMITS
    for (let responses = 0; responses < MAX_RESPONSES; responses++) {
      const known = store.list().map(({ id }) => new Uint8Array(Buffer.from(id, 'hex')))
      const body = encode({ v: 1, known: known.slice(0, MAX_KNOWN) })
      const response = await mesh.request(peer, NOTICES_PROTOCOL, body, {
        signal,
        maxResponseBytes,
        timeout: TIMEOUT_MS,
      })
      const { notices } = decode(response, responseSchema, maxResponseBytes)
      const hasNew = notices.map((bytes) => store.add(bytes)).includes(true)
      if (!hasNew || notices.length < NOTICES_PER_RESPONSE) return
    }
  }

  function announce(node: NodeId, withProof: boolean): boolean {
    const { zone, until } = trust.standing(node)
    if (until === null || !trust.reports.allowsNotices(node)) return false
    const hasProof = withProof || pending.get(node)?.hasProof === true
    // Each further lie extends a quarantine a little, which is not worth another notice.
    const covers = (entry: NoticeEntry): boolean => entry.until + DAY > until && (entry.hasProof || !hasProof)
    if (store.about(node).some((entry) => entry.issuer === identity.id && covers(entry))) return true
    pending.set(node, { node, zone: zone === 'isolated' ? zone : 'quarantined', until, hasProof })
    cancelPublish ??= timers.after(BATCH_DELAY, publishPeriodically)
    return true
  }

  function publishPeriodically(): void {
    cancelPublish = undefined
    if (pending.size === 0) return
    void publishBatch()
    cancelPublish = timers.after(NOTICE_INTERVAL, publishPeriodically)
  }

  async function publishBatch(): Promise<void> {
    const entries = [...pending.values().take(MAX_NOTICE_ENTRIES)]
    for (const { node } of entries) pending.delete(node)
    try {
      const bytes = signNotice(identity, clock.now(), entries)
      store.add(bytes)
      await mesh.publish(NOTICES_TOPIC, bytes)
    } catch (error) {
      logger.debug({ error: errorText(error) }, 'a zone notice was not gossiped')
    }
  }

  function ask(issuers: Iterable<NodeId>): void {
    for (const issuer of issuers) {
      void catchUp.ask(issuer)
      components.reports?.fetch(issuer)
    }
  }

  const refresh = (): void => ask(store.refresh())

  return {
    store,
    refresh,
    announceProof: (node) => announce(node, true),
    follow(requester) {
      if (requester === identity.id)
        throw new AskeeError('trust/self', 'that is the ID of this computer; give the ID of another project')
      trust.notices.followed.add(requester)
      ask(new Set([...store.refresh(), requester]))
    },
    unfollow(requester) {
      if (!store.following.has(requester))
        throw new AskeeError('trust/not-followed', `this computer does not follow ${requester}`)
      if (store.sourceOf(requester) === 'fleet')
        throw new AskeeError('trust/fleet', `${requester} is followed while the fleet's policy names it`)
      trust.notices.followed.delete(requester)
      refresh()
    },
    async start() {
      store.load()
      cleanup.push(
        trust.onExposed((node) => void announce(node, false)),
        mesh.subscribe(NOTICES_TOPIC, ({ body }) => void store.add(body)),
        mesh.handle(NOTICES_PROTOCOL, LIMITS, async ({ body }) => {
          const known = new Set(decode(body, requestSchema, LIMITS.maxRequestBytes).known.map(toHex))
          const missing = store.list().filter(({ id }) => !known.has(id))
          return encode({ notices: missing.slice(0, NOTICES_PER_RESPONSE).map(({ bytes }) => bytes) })
        }),
        timers.every(MINUTE, refresh),
        // Peers in between may be too old to forward notices, or may have evicted them.
        timers.every(HOUR, () => ask(store.following.keys())),
      )
      await catchUp.start()
      ask(store.following.keys())
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
      cancelPublish?.()
      while (pending.size > 0) await publishBatch()
      await catchUp.stop()
    },
  }
}
