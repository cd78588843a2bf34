import {
  type Clock,
  errorCode,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type ProtocolName,
  type Startable,
  type Timers,
  utf8,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import { consentError } from '../errors.ts'
import type { ConsentRegistry, OwnRevocation } from '../life/registry.ts'
import type { ConsentPhase } from '../life/state.ts'
import type { RevocationSource } from './lookup.ts'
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
  STATUS_PROTOCOL,
  STATUS_PROTOCOL_LIMITS,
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
/**
 * How long after start-up this node searches the DHT for revocations of its own consents. The second search reaches peers
 * that connected after the first.
 */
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
export interface RevocationExchange extends Startable, StatusListSource, RevocationSource {}

export function createRevocationExchange(
  components: RevocationExchangeComponents,
  init: RevocationExchangeInit = {},
): RevocationExchange {
  return new MeshExchange(components, init)
}

type Verdict = ReturnType<RevocationStore['take']>

interface Publication {
  readonly revocation: OwnRevocation
  cancel: () => void
  /** Whether the requester has acknowledged the revocation. */
  isAcknowledged: boolean
  /** Whether all revoked tokens had expired, by this node's clock, at the last check. */
  wasOver: boolean
  record: 'to do' | 'under way' | 'done'
}

class MeshExchange implements RevocationExchange {
  readonly #components: RevocationExchangeComponents
  readonly #init: Required<RevocationExchangeInit>
  readonly #publications = new Map<string, Publication>()
  readonly #rebroadcaster: RevocationRebroadcaster
  readonly #records: RevocationDhtRecords
  readonly #cleanup: (() => void)[] = []
  #abort = new AbortController()

  constructor(components: RevocationExchangeComponents, init: RevocationExchangeInit) {
    this.#components = components
    this.#init = { retellFirst: 1000, retellLongest: 300_000, requestTimeout: 5000, ...init }
    this.#rebroadcaster = new RevocationRebroadcaster(components, this.#init.retellFirst)
    this.#records = new RevocationDhtRecords(components)
  }

  async start(signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted()
    if (this.#cleanup.length > 0) return
    const { mesh, registry, statusKey, timers } = this.#components
    this.#abort = new AbortController()
    this.#cleanup.push(
      mesh.subscribe(REVOCATION_TOPIC, ({ body }) => this.#take(body)),
      mesh.handle(REVOCATION_PROTOCOL, REVOCATION_PROTOCOL_LIMITS, async ({ body }) =>
        utf8(this.#receive(decodeLatin1(body))),
      ),
      mesh.handle(STATUS_PROTOCOL, STATUS_PROTOCOL_LIMITS, async () => utf8(registry.statusList())),
      mesh.handle(DELEGATED_STATUS_PROTOCOL, DELEGATED_STATUS_PROTOCOL_LIMITS, async () =>
        utf8(registry.statusList(await statusKey())),
      ),
      // Deferred, so that it does not delay killing the tasks.
      registry.onRevoked((revocation) => this.#publishLater(revocation)),
      mesh.onPeer((peer, state) => {
        if (state === 'connected') this.#onConnected(peer)
      }),
      ...OWN_LOOKUP_DELAYS_MS.map((wait) => timers.after(wait, () => void this.#lookUpOwn())),
    )
    for (const revocation of registry.revocations()) this.#publish(revocation)
  }

  async stop(): Promise<void> {
    for (const clean of this.#cleanup.splice(0)) clean()
    for (const { cancel } of this.#publications.values()) cancel()
    this.#publications.clear()
    this.#rebroadcaster.stop()
    this.#abort.abort(consentError('consent/phase', 'the exchange of revocations has stopped'))
  }

  async fetch(uri: string, subject: NodeId): Promise<string | undefined> {
    const { mesh, registry } = this.#components
    if (uri === registry.statusUri) return registry.statusList()
    const { signal } = this.#abort
    const options = { timeout: this.#init.requestTimeout, signal }
    const ask = async (protocol: ProtocolName): Promise<string> =>
      decodeLatin1(await mesh.request(subject, protocol, new Uint8Array(), options))
    try {
      return await ask(DELEGATED_STATUS_PROTOCOL).catch((error: unknown) => {
        if (errorCode(error) === 'mesh/unsupported-protocol') return ask(STATUS_PROTOCOL)
        throw error
      })
    } catch (error) {
      if (signal.aborted) throw error
      return this.#records.readList(subject, signal)
    }
  }

  find(token: string, subject: NodeId): Promise<readonly string[]> {
    return this.#records.find(token, subject, this.#abort.signal)
  }

  /**
   * Adds a revocation made on this node to the local revocation store. A failed write is only logged, so that the revocation
   * is still published.
   */
  #note(certificate: string): void {
    try {
      this.#components.book.take(certificate)
    } catch (error) {
      this.#components.logger.error({ error: errorText(error) }, 'a revocation of this node was not recorded')
    }
  }

  /**
   * Stores a revocation certificate from a peer. The certificate is also passed to the consent registry, because it may
   * revoke one of this node's own consents that a database restore brought back.
   */
  #receive(text: string): Verdict {
    const { book, registry, logger } = this.#components
    const verdict = book.take(text)
    try {
      registry.learn(text)
    } catch (error) {
      logger.error(
        { error: errorText(error) },
        'a revocation of this node came from the mesh and could not be saved',
      )
    }
    return verdict
  }

  /** Searches the DHT for revocations of this node's own consents, which a database restored from a backup may lack. */
  async #lookUpOwn(): Promise<void> {
    const { registry, mesh, logger } = this.#components
    const { signal } = this.#abort
    const given = registry.list().filter(({ phase }) => LOOKED_UP_PHASES.includes(phase))
    const names = given.flatMap(({ tokens }) => tokens.slice(0, 1)).slice(-MAX_OWN_LOOKUPS)
    for (const name of [EPOCH_REVOCATION_RECORD_NAME, ...names]) {
      try {
        for (const text of await this.#records.read(name, mesh.self, signal)) this.#receive(text)
      } catch (error) {
        if (signal.aborted) return
        logger.debug(
          { error: errorText(error) },
          'a DHT record of a revocation of this node could not be read',
        )
      }
    }
  }

  #take(body: Uint8Array): void {
    const { logger } = this.#components
    try {
      if (this.#receive(decodeLatin1(body)) === 'new') logger.info({}, 'a revocation was heard')
    } catch (error) {
      logger.debug({ error: errorText(error) }, 'a revocation was not understood')
    }
  }

  #publishLater(revocation: OwnRevocation): void {
    const { timers } = this.#components
    const { signal } = this.#abort
    // If the node stops first, the revocation is published after the next start.
    timers.after(PUBLISH_DELAY_MS, () => {
      if (!signal.aborted) this.#publish(revocation)
    })
  }

  #publish(revocation: OwnRevocation): void {
    if (this.#publications.has(revocation.certificate)) return
    const publication: Publication = {
      revocation,
      cancel: () => {},
      isAcknowledged: false,
      wasOver: false,
      record: 'to do',
    }
    this.#publications.set(revocation.certificate, publication)
    this.#spread(revocation)
    this.#round(publication, this.#init.retellFirst)
  }

  /** Stores a revocation locally and gossips it. */
  #spread({ certificate }: OwnRevocation): void {
    this.#note(certificate)
    this.#rebroadcaster.add(certificate)
  }

  #round(publication: Publication, wait: Milliseconds): void {
    // Keep the entry even after it expires, because the clock may be corrected later.
    if (this.#isOver(publication)) publication.wasOver = true
    else this.#repeat(publication)
    publication.cancel = this.#components.timers.after(wait, () =>
      this.#round(publication, Math.min(this.#init.retellLongest, wait * 2)),
    )
  }

  #repeat(publication: Publication): void {
    const { revocation } = publication
    if (publication.wasOver) {
      publication.wasOver = false
      this.#spread(revocation)
      // The mesh does not republish an expired record.
      if (publication.record === 'done') publication.record = 'to do'
    }
    if (!publication.isAcknowledged && revocation.requester !== null)
      void this.#request(publication, revocation.requester)
    if (publication.record === 'to do') void this.#record(publication)
    else if (publication.record === 'done' && this.#records.isListDue())
      void this.#recordList().catch(() => undefined)
  }

  #isOver({ revocation }: Publication): boolean {
    return this.#components.clock.now() >= revocation.until
  }

  async #request(publication: Publication, to: NodeId): Promise<void> {
    const { mesh, registry } = this.#components
    const { certificate, tokens } = publication.revocation
    try {
      const { signal } = this.#abort
      const answer = await mesh.request(to, REVOCATION_PROTOCOL, utf8(certificate), {
        timeout: this.#init.requestTimeout,
        signal,
        repeatable: true,
      })
      // A node whose clock is ahead answers `over` and stores nothing, so it needs a retry.
      if (publication.isAcknowledged || !ACKNOWLEDGEMENTS.includes(decodeLatin1(answer))) return
      publication.isAcknowledged = true
      registry.history.write('told', tokens.at(-1) ?? 'all', 'done', { node: to })
    } catch {
      // Unreachable: retry in the next round or when it reconnects.
    }
  }

  async #record(publication: Publication): Promise<void> {
    const { certificate, tokens, until } = publication.revocation
    publication.record = 'under way'
    try {
      await this.#records.put(certificate, tokens, until, this.#abort.signal)
      publication.record = 'done'
      await this.#recordList()
    } catch (error) {
      if (publication.record !== 'done') publication.record = 'to do'
      this.#components.logger.debug({ error: errorText(error) }, 'a revocation was not recorded')
    }
  }

  /** Publishes the status list in the DHT. This fails if the owner's key is lost, because a list cannot be signed in advance. */
  async #recordList(): Promise<void> {
    await this.#records.putList(this.#components.registry.statusList(), this.#abort.signal)
  }

  /** Sends unacknowledged revocations to a requester as soon as it reconnects. */
  #onConnected(peer: NodeId): void {
    for (const publication of this.#publications.values()) {
      if (publication.isAcknowledged || publication.revocation.requester !== peer) continue
      if (!this.#isOver(publication)) void this.#request(publication, peer)
    }
  }
}
