import {
  type Clock,
  errorText,
  ListenerSet,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timers,
  utf8,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import { consentError } from '../errors.ts'
import type { ConsentRegistry, OwnRevocation } from '../life/registry.ts'
import type { ConsentPhase } from '../life/state.ts'
import { paceRevocationSource, type RevocationSource } from './lookup.ts'
import { RevocationRebroadcaster } from './rebroadcaster.ts'
import { EPOCH_REVOCATION_RECORD_NAME, RevocationDhtRecords } from './records.ts'
import type { RevocationStore } from './store.ts'
import {
  DELEGATED_STATUS_PROTOCOL,
  DELEGATED_STATUS_PROTOCOL_LIMITS,
  decodeLatin1,
  REVOCATION_PROTOCOL,
  REVOCATION_PROTOCOL_LIMITS,
  REVOCATION_TOPIC,
} from './topic.ts'
import type { StatusListSource } from './verifier.ts'

export interface RevocationExchangeComponents {
  readonly mesh: Mesh
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly registry: ConsentRegistry
  readonly statusKey: () => Promise<Identity>
  readonly book: RevocationStore
}

export interface RevocationExchangeInit {
  /** Initial delay before a revocation is sent again. It doubles on each retry. Default 1 s. */
  readonly retellFirst?: Milliseconds
  /** Maximum retry delay, and so the longest wait after a network partition heals. Default 5 min. */
  readonly retellLongest?: Milliseconds
  /** How long a node may take to answer. Default 5 s. */
  readonly requestTimeout?: Milliseconds
}

/** How long to wait before publishing a revocation, so that the consent's tasks are killed first (CON-5). */
const PUBLISH_DELAY_MS: Milliseconds = 100
/** Delays after start-up at which this node searches the DHT for its own revocations. The second reaches late peers. */
const OWN_LOOKUP_DELAYS_MS: readonly Milliseconds[] = [15_000, 300_000]
/** Maximum number of this node's own consents that are checked for a revocation in the DHT. */
const MAX_OWN_LOOKUPS = 64
const LOOKED_UP_PHASES: readonly ConsentPhase[] = ['granted', 'renewed', 'suspended']
/** Responses that confirm that a node has stored the revocation. */
const ACKNOWLEDGEMENTS: readonly string[] = ['new', 'known'] satisfies Verdict[]

/**
 * Publishes and receives revocations in three ways (CON-5):
 * - Gossip reaches the nodes that are connected now.
 * - A direct request reaches the consent's requester, which acknowledges it.
 * - DHT records and status lists reach nodes that join later.
 */
export interface RevocationExchange extends Startable, StatusListSource, RevocationSource {
  /** The same lookups at a limited rate, for tokens that are checked in the background. */
  readonly paced: RevocationSource
  /** Subscribes to the peers that deliver a valid revocation directly, as volunteers do. Returns a function that unsubscribes. */
  onDelivered(listener: (peer: NodeId) => void): () => void
}

type Verdict = ReturnType<RevocationStore['take']>

interface Publication {
  readonly revocation: OwnRevocation
  cancel: () => void
  /** Whether the requester has acknowledged the revocation. */
  isAcknowledged: boolean
  /** Whether all revoked tokens had expired, by this node's clock, at the last check. */
  wasExpired: boolean
  record: 'to do' | 'under way' | 'done'
}

export function createRevocationExchange(
  components: RevocationExchangeComponents,
  init: RevocationExchangeInit = {},
): RevocationExchange {
  const { mesh, clock, timers, logger, registry, statusKey, book: store } = components
  const {
    retellFirst: firstDelay = 1000,
    retellLongest: maxDelay = 300_000,
    requestTimeout: timeout = 5000,
  } = init
  const publications = new Map<string, Publication>()
  const rebroadcaster = new RevocationRebroadcaster(components, firstDelay)
  const records = new RevocationDhtRecords(components)
  const deliveries = new ListenerSet<[NodeId]>()
  const cleanup: (() => void)[] = []
  let abort = new AbortController()
  const isExpired = ({ revocation }: Publication): boolean => clock.now() >= revocation.until

  /** Stores a peer's certificate. The registry gets it too: it may revoke a consent that a database restore brought back. */
  function receive(text: string): Verdict {
    const verdict = store.take(text)
    try {
      registry.learn(text)
    } catch (error) {
      const fields = { error: errorText(error) }
      logger.error(fields, 'a revocation of this computer came from the mesh and could not be saved')
    }
    return verdict
  }

  function receiveGossip(body: Uint8Array): void {
    try {
      if (receive(decodeLatin1(body)) === 'new') logger.info({}, 'a revocation was received')
    } catch (error) {
      logger.debug({ error: errorText(error) }, 'a revocation was not understood')
    }
  }

  /** The DHT record names of this node's current consents. */
  function ownRecordNames(): string[] {
    const granted = registry.list().filter(({ phase }) => LOOKED_UP_PHASES.includes(phase))
    return granted.flatMap(({ tokens }) => tokens.slice(0, 1)).slice(-MAX_OWN_LOOKUPS)
  }

  /** Searches the DHT for revocations of this node's own consents, which a database restored from a backup may lack. */
  async function lookUpOwn(names: readonly string[]): Promise<void> {
    const { signal } = abort
    for (const name of [EPOCH_REVOCATION_RECORD_NAME, ...names]) {
      try {
        for (const text of await records.read(name, mesh.self, signal)) receive(text)
      } catch (error) {
        if (signal.aborted) return
        logger.debug(
          { error: errorText(error) },
          'a DHT entry of a revocation of this computer could not be read',
        )
      }
    }
  }

  function publishLater(revocation: OwnRevocation): void {
    const { signal } = abort
    // If the node stops first, the revocation is published after the next start.
    timers.after(PUBLISH_DELAY_MS, () => {
      if (!signal.aborted) publish(revocation)
    })
  }

  function publish(revocation: OwnRevocation): void {
    if (publications.has(revocation.certificate)) return
    const publication: Publication = {
      revocation,
      cancel: () => {},
      isAcknowledged: false,
      wasExpired: false,
      record: 'to do',
    }
    publications.set(revocation.certificate, publication)
    gossip(revocation)
    runRound(publication, firstDelay)
  }

  /** Stores a revocation locally and gossips it, even if the write fails. */
  function gossip({ certificate }: OwnRevocation): void {
    try {
      store.take(certificate)
    } catch (error) {
      logger.error({ error: errorText(error) }, 'a revocation of this computer was not recorded')
    }
    rebroadcaster.add(certificate)
  }

  function runRound(publication: Publication, delay: Milliseconds): void {
    // Keep the entry even after it expires, because the clock may be corrected later.
    if (isExpired(publication)) publication.wasExpired = true
    else repeat(publication)
    publication.cancel = timers.after(delay, () => runRound(publication, Math.min(maxDelay, delay * 2)))
  }

  function repeat(publication: Publication): void {
    const { revocation } = publication
    if (publication.wasExpired) {
      publication.wasExpired = false
      gossip(revocation)
      // The mesh does not republish an expired record.
      if (publication.record === 'done') publication.record = 'to do'
    }
    if (!publication.isAcknowledged && revocation.requester !== null)
      void send(publication, revocation.requester)
    if (publication.record === 'to do') void putRecords(publication)
    else if (publication.record === 'done' && records.isListDue()) void putList().catch(() => undefined)
  }

  async function send(publication: Publication, to: NodeId): Promise<void> {
    const { certificate, tokens } = publication.revocation
    try {
      const options = { timeout, signal: abort.signal, repeatable: true }
      const answer = await mesh.request(to, REVOCATION_PROTOCOL, utf8(certificate), options)
      // A node whose clock is ahead answers `over` and stores nothing, so it needs a retry.
      if (publication.isAcknowledged || !ACKNOWLEDGEMENTS.includes(decodeLatin1(answer))) return
      publication.isAcknowledged = true
      registry.history.write('told', tokens.at(-1) ?? 'all', 'done', { node: to })
    } catch {
      // Unreachable: retry in the next round or when it reconnects.
    }
  }

  async function putRecords(publication: Publication): Promise<void> {
    const { certificate, tokens, until } = publication.revocation
    publication.record = 'under way'
    try {
      await records.put(certificate, tokens, until, abort.signal)
      publication.record = 'done'
      await putList()
    } catch (error) {
      if (publication.record !== 'done') publication.record = 'to do'
      logger.debug({ error: errorText(error) }, 'a revocation was not recorded')
    }
  }

  /** Publishes the status list in the DHT. This fails if the owner's key is lost, because a list cannot be signed in advance. */
  async function putList(): Promise<void> {
    await records.putList(registry.statusList(), abort.signal)
  }

  /** Sends unacknowledged revocations to a requester as soon as it reconnects. */
  function onPeer(peer: NodeId, state: 'connected' | 'disconnected'): void {
    if (state !== 'connected') return
    for (const publication of publications.values()) {
      if (publication.isAcknowledged || publication.revocation.requester !== peer) continue
      if (!isExpired(publication)) void send(publication, peer)
    }
  }

  const find: RevocationSource['find'] = (token, subject) => records.find(token, subject, abort.signal)

  return {
    async start(signal) {
      signal?.throwIfAborted()
      if (cleanup.length > 0) return
      abort = new AbortController()
      // A consent that is granted after the start cannot come from a backup.
      const names = ownRecordNames()
      // A node that never had a consent has no work to stop, and is most likely new. Its lookup would add to a burst of joins.
      const delays = OWN_LOOKUP_DELAYS_MS.slice(registry.list().length === 0 ? -1 : 0)
      cleanup.push(
        mesh.subscribe(REVOCATION_TOPIC, ({ body }) => receiveGossip(body)),
        mesh.handle(REVOCATION_PROTOCOL, REVOCATION_PROTOCOL_LIMITS, async ({ from, body }) => {
          const verdict = receive(decodeLatin1(body))
          deliveries.emit(from)
          return utf8(verdict)
        }),
        mesh.handle(DELEGATED_STATUS_PROTOCOL, DELEGATED_STATUS_PROTOCOL_LIMITS, async () =>
          utf8(registry.statusList(await statusKey())),
        ),
        registry.onRevoked(publishLater),
        mesh.onPeer(onPeer),
        ...delays.map((delay) => timers.after(delay, () => void lookUpOwn(names))),
      )
      for (const revocation of registry.revocations()) publish(revocation)
    },

    async stop() {
      for (const clean of cleanup.splice(0)) clean()
      for (const { cancel } of publications.values()) cancel()
      publications.clear()
      rebroadcaster.stop()
      abort.abort(consentError('consent/phase', 'the exchange of revocations has stopped'))
    },

    async fetch(uri, subject) {
      if (uri === registry.statusUri) return registry.statusList()
      const { signal } = abort
      try {
        const options = { timeout, signal }
        return decodeLatin1(await mesh.request(subject, DELEGATED_STATUS_PROTOCOL, new Uint8Array(), options))
      } catch (error) {
        if (signal.aborted) throw error
        return records.readList(subject, signal)
      }
    },

    find,
    onDelivered: deliveries.add,
    paced: paceRevocationSource({ find }, components, () => abort.signal),
  }
}
