import {
  BoundedMap,
  type Clock,
  createTokenBucket,
  decode,
  encode,
  errorCode,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  parse,
  type Random,
  type Startable,
  type Timers,
  type Timestamp,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import { createFileCipher } from '@askee/store'
import { z } from 'zod'
import {
  type Fragment,
  fragmentDhtKey,
  MAX_FRAGMENT_BYTES,
  signFragment,
  verifyFragment,
} from './document.ts'
import { FRAGMENT_KIND_NAMES, FRAGMENT_KINDS, type FragmentKind } from './kinds.ts'
import { FRAGMENT_LOOKUP_PROTOCOL, FRAGMENT_STORAGE_PROTOCOL } from './protocol.ts'
import { searchForFragment } from './search.ts'

interface PublisherMesh
  extends Pick<
    Mesh,
    'self' | 'request' | 'closestPeers' | 'closestKnown' | 'peers' | 'isConnected' | 'onPeer'
  > {
  /** Whether a peer was disconnected only because the connection was idle. */
  wasReleased?(node: NodeId): boolean
  /** Quarantined nodes. They are not chosen as holders, and are replaced if they hold a fragment. */
  readonly excluded?:
    | { has(node: NodeId): boolean; onAdded(listener: (node: NodeId) => void): () => void }
    | undefined
}

export interface FragmentPublisherComponents {
  readonly mesh: PublisherMesh
  /** The identity that signs the fragments. Their DHT keys derive from its ID, so the owner can find them from any node. */
  readonly owner: Identity
  /** A 32-byte secret from which each field's encryption key is derived. */
  readonly secret: Uint8Array
  /** For each kind of fragment, a function that returns its content. Null pauses publishing until `changed` is called. */
  readonly fields: { readonly [Kind in FragmentKind]?: () => FragmentFields | null }
  /** The owner's projects. Each gets a copy of the core fragment, because a new computer reaches them first. */
  readonly projects?: () => readonly NodeId[]
  /** Whether to publish only to connected nodes for now, because looking for closer ones would add to a burst of joins. */
  readonly isSettling?: () => boolean
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
}

/** A fragment's values by field name. Names consist of lowercase letters. */
export type FragmentFields = Readonly<Record<string, unknown>>

/** Which nodes currently hold one of this node's fragments. */
export interface FragmentPlacement {
  readonly kind: FragmentKind
  readonly holders: readonly NodeId[]
  /** When a holder last accepted the fragment. Null if no node holds it. */
  readonly at: Timestamp | null
  /** The nodes that were considered as holders at the last publication. Undefined until one has ended. */
  readonly asked?: readonly NodeId[] | undefined
}

/** Keeps this node's fragments replicated on other nodes, and retrieves them. */
export interface FragmentPublisher extends Startable {
  /** Signals that this fragment's content changed. The content is published at the next refresh, or soon if none is scheduled. */
  changed(kind: FragmentKind): void
  placements(): readonly FragmentPlacement[]
  /**
   * Retrieves and decrypts the newest version of this owner's fragment from the nodes that hold it.
   * @throws AskeeError `mesh/*` if the lookup fails, `codec/schema` if an incompatible version wrote it
   */
  find<S extends z.ZodType>(kind: FragmentKind, schema: S): Promise<z.output<S> | undefined>
}

/** Maximum number of nodes to try when storing or searching for a fragment. It equals the size of a Kademlia bucket. */
const CANDIDATES = 20
/** How often to repeat the lookup of the nodes closest to a fragment's DHT key. The result changes as nodes join and leave. */
const LOOKUP_PERIOD: Milliseconds = 7_200_000
/**
 * Limits, for all kinds together, how often this node looks for holders in the DHT and, separately, how often it republishes because
 * a peer connected. Both open connections, which would otherwise trigger more of the same.
 */
const REPAIR_RATE = { burst: 12, perSecond: 1 / 1200 }
/** How often a holder's disconnection causes a republication. */
const REPLACEMENT_RATE = { burst: 3, perSecond: 1 / 7200 }
/** How soon a fragment is published again if the lookup of its holders was postponed. */
const POSTPONED_LOOKUP_RETRY: Milliseconds = 300_000
/** Delay before retrying when a fragment's content cannot be read. */
const READ_RETRY: Milliseconds = 1_500_000
/** Initial retry delay for a fragment with too few holders. It doubles on each retry. */
const FIRST_RETRY: Milliseconds = 30_000
/** Delay before republishing after a peer connects or disconnects, because such events arrive in bursts. */
const DEBOUNCE: Milliseconds = 2000
/** How long to skip a node that refused to store a fragment or does not support the protocol. */
const DECLINE_BACKOFF: Milliseconds = 60_000
const MAX_DECLINED = 1000
/** Timeout of a request to a holder. With a new connection, it takes six round trips. */
const TIMEOUT: Milliseconds = 10_000
/** Tolerated clock skew between two machines of one owner. */
const CLOCK_TOLERANCE: Milliseconds = 60_000

interface Publication {
  readonly kind: FragmentKind
  readonly fields: () => FragmentFields | null
  holders: readonly NodeId[]
  asked?: readonly NodeId[]
  at: Timestamp | null
  lookedUp: Milliseconds
  /** The projects to which the fragment was last offered. */
  projects: readonly NodeId[]
  retry: Milliseconds
  due: Milliseconds
  cancel: () => void
  /** Whether the fragment is being published. `again` means that it must be published once more when the current attempt ends. */
  placing: 'no' | 'yes' | 'again'
}

const UNPUBLISHED = {
  holders: [],
  at: null,
  lookedUp: Number.NEGATIVE_INFINITY,
  projects: [],
  retry: FIRST_RETRY,
  due: Number.POSITIVE_INFINITY,
  cancel: () => {},
  placing: 'no',
} as const

export function createFragmentPublisher(components: FragmentPublisherComponents): FragmentPublisher {
  const { mesh, owner, secret, clock, timers, random, logger, isSettling = () => false } = components
  const publications = FRAGMENT_KIND_NAMES.flatMap((kind): Publication[] => {
    const fields = components.fields[kind]
    return fields === undefined ? [] : [{ kind, fields, ...UNPUBLISHED }]
  })
  /** By kind and node, because a project accepts only core fragments. */
  const declined = new BoundedMap<string, Milliseconds>(MAX_DECLINED)
  const mayLookUp = createTokenBucket(clock, REPAIR_RATE)
  const mayReact = {
    connected: createTokenBucket(clock, REPAIR_RATE),
    disconnected: createTokenBucket(clock, REPLACEMENT_RATE),
  }
  let isRunning = false
  let unsubscribe = (): void => {}
  let unsubscribeExcluded: (() => void) | undefined

  const publicationOf = (kind: FragmentKind) => publications.find((one) => one.kind === kind)
  const projectsFor = (kind: FragmentKind): readonly NodeId[] =>
    kind === 'core' ? [...new Set(components.projects?.())] : []
  /** Where no lookup finds enough nodes, these stand in. */
  const connected = (): NodeId[] => mesh.peers().slice(0, CANDIDATES)
  const cipherOf = (field: string) => createFileCipher(random, secret, `fragment-${field}`)

  function schedule(publication: Publication, delay: Milliseconds): void {
    const due = clock.monotonic() + delay
    if (publication.placing !== 'no') publication.placing = 'again'
    else if (isRunning && due < publication.due) {
      publication.cancel()
      publication.due = due
      publication.cancel = timers.after(delay, () => void publish(publication))
    }
  }

  async function publish(publication: Publication): Promise<void> {
    const { kind } = publication
    const { copies, lifetime } = FRAGMENT_KINDS[kind]
    publication.due = Number.POSITIVE_INFINITY
    let fields: FragmentFields | null
    try {
      fields = publication.fields()
    } catch (error) {
      // For example a disk error. An exception in a timer callback would crash the agent.
      logger.warn({ kind, error: errorText(error) }, 'the content of a fragment cannot be read')
      return schedule(publication, READ_RETRY)
    }
    if (fields === null) return
    publication.placing = 'yes'
    await replicate(publication, fields).catch((error: unknown) => {
      logger.debug({ kind, error: errorText(error) }, 'a fragment could not be placed')
    })
    const { holders, projects } = publication
    const needsHolders = holders.length < copies || projects.some((node) => !holders.includes(node))
    const isAgain = (publication.placing as Publication['placing']) === 'again'
    const refresh = Math.min(lifetime / 2, isSettling() ? POSTPONED_LOOKUP_RETRY : lifetime)
    const delay = needsHolders ? Math.min(publication.retry, refresh) : refresh
    publication.placing = 'no'
    schedule(publication, isAgain ? DEBOUNCE : delay)
    publication.retry = needsHolders ? 2 * publication.retry : FIRST_RETRY
  }

  /** Sends the fragment to the projects and to its current holders or the closest known nodes, then to any closer nodes that a lookup finds. */
  async function replicate(publication: Publication, content: FragmentFields): Promise<void> {
    const { kind } = publication
    const address = fragmentDhtKey(owner.id, kind)
    const at = Math.max(clock.now(), (publication.at ?? -1) + 1)
    const fields = mapValues(content, (value, name) => cipherOf(name).seal(`${kind}/${at}`, encode(value)))
    const fragment = signFragment(owner, { node: mesh.self, kind, at, fields })
    const isPostponed = isSettling()
    const isUsable = (node: NodeId): boolean => !isPostponed || mesh.isConnected(node)
    const closestKnown = (count: number): NodeId[] => mesh.closestKnown(address, count).filter(isUsable)
    const asked = new Set<NodeId>()
    const offerTo = (nodes: readonly NodeId[], copies: number): Promise<NodeId[]> => {
      const others = nodes.filter((node) => !asked.has(node))
      for (const node of others) asked.add(node)
      return offer(kind, fragment, others, copies)
    }
    publication.projects = projectsFor(kind)
    const projects = await offerTo(publication.projects, publication.projects.length)
    const copies = Math.max(0, FRAGMENT_KINDS[kind].copies - projects.length)
    const present = publication.holders.filter((node) => !asked.has(node))
    const likely = (
      present.length > 0 ? present.filter(isUsable) : closestKnown(FRAGMENT_KINDS[kind].copies)
    ).filter((node) => !asked.has(node))
    let holders = await offerTo(likely.slice(0, copies), copies)
    try {
      // A project or a relay may be among the closest nodes.
      for (const count of [FRAGMENT_KINDS[kind].copies + 1, CANDIDATES]) {
        const isLookupFresh = clock.monotonic() - publication.lookedUp < LOOKUP_PERIOD
        if ((isLookupFresh || isPostponed) && holders.length >= copies) break
        const isLookup = !isPostponed && mayLookUp()
        const near = isLookup ? await mesh.closestPeers(address, count) : closestKnown(count)
        if (!isPostponed) publication.lookedUp = clock.monotonic()
        const nearest = near.filter((node) => !asked.has(node) || holders.includes(node)).slice(0, copies)
        const close = holders.filter((node) => nearest.includes(node))
        const far = holders.filter((node) => !nearest.includes(node))
        holders = [...close, ...(await offerTo(near, copies - close.length)), ...far].slice(0, copies)
      }
      if (holders.length < copies) holders.push(...(await offerTo(connected(), copies - holders.length)))
    } finally {
      publication.asked = [...asked]
      publication.holders = [...projects, ...holders]
      if (publication.holders.length > 0) publication.at = at
    }
  }

  /** Offers the fragment to the nodes in order until `copies` of them accept. Returns those that did. */
  async function offer(
    kind: FragmentKind,
    fragment: Uint8Array,
    nodes: readonly NodeId[],
    copies: number,
  ): Promise<NodeId[]> {
    const now = clock.monotonic()
    const queue = nodes.filter(
      (node) =>
        !mesh.excluded?.has(node) && (declined.get(`${kind} ${node}`) ?? Number.NEGATIVE_INFINITY) <= now,
    )
    const holders: NodeId[] = []
    while (holders.length < copies && queue.length > 0) {
      const asked = queue.splice(0, copies - holders.length)
      const answers = await Promise.all(asked.map((node) => storeAt(node, kind, fragment)))
      holders.push(...asked.filter((_, i) => answers[i]))
    }
    return holders
  }

  async function storeAt(node: NodeId, kind: FragmentKind, fragment: Uint8Array): Promise<boolean> {
    try {
      await mesh.request(node, FRAGMENT_STORAGE_PROTOCOL, fragment, { timeout: TIMEOUT, maxResponseBytes: 0 })
      return true
    } catch (error) {
      if (errorCode(error) === 'mesh/unsupported-protocol' || errorCode(error) === 'mesh/refused')
        declined.set(`${kind} ${node}`, clock.monotonic() + DECLINE_BACKOFF)
      return false
    }
  }

  return {
    async start() {
      isRunning = true
      unsubscribe = mesh.onPeer((peer, state) => {
        for (const publication of publications) {
          const needsHolders = publication.holders.length < FRAGMENT_KINDS[publication.kind].copies
          // A project may have restarted and lost its copy. It is not replaced meanwhile, as all of its volunteers would do so at once.
          const isProject = publication.projects.includes(peer)
          const isLost = !isProject && publication.holders.includes(peer) && !mesh.wasReleased?.(peer)
          const isAffected = state === 'connected' ? needsHolders || isProject : isLost
          if (isIdle(publication) || !isAffected) continue
          const isImminent =
            publication.placing === 'again' || publication.due <= clock.monotonic() + DEBOUNCE
          if (isImminent || !mayReact[state]()) continue
          publication.retry = FIRST_RETRY
          schedule(publication, DEBOUNCE)
        }
      })
      unsubscribeExcluded = mesh.excluded?.onAdded((node) => {
        for (const publication of publications)
          if (publication.placing !== 'no' || publication.holders.includes(node))
            schedule(publication, DEBOUNCE)
      })
      for (const publication of publications) schedule(publication, 0)
    },
    async stop() {
      isRunning = false
      unsubscribe()
      unsubscribeExcluded?.()
      for (const publication of publications) {
        publication.cancel()
        publication.due = Number.POSITIVE_INFINITY
      }
    },
    changed(kind) {
      const publication = publicationOf(kind)
      if (publication === undefined) return
      const hasJoined =
        publication.placing === 'no' && projectsFor(kind).some((node) => !publication.projects.includes(node))
      if (isIdle(publication) || hasJoined) schedule(publication, DEBOUNCE)
    },
    placements() {
      const now = clock.now()
      return FRAGMENT_KIND_NAMES.map((kind) => {
        const { holders = [], at = null, asked } = publicationOf(kind) ?? {}
        const isExpired = at === null || at + FRAGMENT_KINDS[kind].lifetime <= now
        return isExpired ? { kind, holders: [], at: null, asked } : { kind, holders, at, asked }
      })
    },
    async find(kind, schema) {
      const address = fragmentDhtKey(owner.id, kind)
      const { copies, lifetime } = FRAGMENT_KINDS[kind]
      const ask = async (node: NodeId): Promise<Fragment | undefined> => {
        const options = { timeout: TIMEOUT, maxResponseBytes: MAX_FRAGMENT_BYTES }
        const answer = await mesh.request(node, FRAGMENT_LOOKUP_PROTOCOL, address, options)
        if (answer.byteLength === 0) return undefined
        const fragment = verifyFragment(answer)
        const isOwn = fragment.owner === owner.id && fragment.kind === kind
        return isOwn && fragment.at + lifetime + CLOCK_TOLERANCE > clock.now() ? fragment : undefined
      }
      // A core fragment is immutable. For other kinds, any nearby node may have the newest version.
      const wanted = kind === 'core' ? 'first' : 'newest'
      const width = wanted === 'first' ? copies : CANDIDATES
      const lookup = (count: number) => () => mesh.closestPeers(address, count)
      // A new computer is connected to little more than the project, which has a core fragment.
      const rounds =
        wanted === 'first'
          ? [
              () => [...mesh.closestKnown(address, copies), ...connected()],
              lookup(copies),
              lookup(CANDIDATES),
            ]
          : [lookup(CANDIDATES), connected]
      const asked = new Set<NodeId>()
      for (const nearest of rounds) {
        const candidates = [...new Set(await nearest())].filter((node) => !asked.has(node))
        for (const node of candidates) asked.add(node)
        const found = await searchForFragment({ candidates, width, wanted, ask }, timers)
        if (found === undefined) continue
        const open = (sealed: Uint8Array, name: string) =>
          decode(cipherOf(name).open(`${kind}/${found.at}`, sealed), z.unknown(), MAX_FRAGMENT_BYTES)
        return parse(mapValues(found.fields, open), schema)
      }
      return undefined
    },
  }
}

function mapValues<A, B>(fields: Record<string, A>, map: (value: A, name: string) => B): Record<string, B> {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, map(value, name)]))
}

/** Whether the fragment is neither scheduled nor being published. */
function isIdle({ due, placing }: Publication): boolean {
  return due === Number.POSITIVE_INFINITY && placing === 'no'
}
