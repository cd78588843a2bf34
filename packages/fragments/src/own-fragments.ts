import {
  AskeeError,
  type Clock,
  decode,
  encode,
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
import { fileSealing } from '@askee/store'
import { z } from 'zod'
import { addressOf, type Fragment, MAX_FRAGMENT_BYTES, signFragment, verifyFragment } from './document.ts'
import { search } from './finding.ts'
import { FRAGMENT_KINDS, type FragmentKind, KIND_NAMES } from './kinds.ts'
import { FIND, KEEP } from './protocol.ts'

export interface OwnFragmentsComponents {
  readonly mesh: Pick<Mesh, 'self' | 'request' | 'closestPeers' | 'closestKnown' | 'onPeer'>
  /** Signs the fragments. Who has it finds them from any node. */
  readonly owner: Identity
  /** 32 bytes. Each field is sealed with a key of its own that comes from it. */
  readonly secret: Uint8Array
  /** What is to be kept, asked at each refresh. Null: nothing, until `changed` is called. */
  readonly fields: { readonly [Kind in FragmentKind]?: () => Fields | null }
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
}

/** Values by the name of their field, lower-case letters. */
export type Fields = Readonly<Record<string, unknown>>

/** How well a fragment is kept now. */
export interface Placement {
  readonly kind: FragmentKind
  readonly holders: readonly NodeId[]
  /** When it was last handed in; null when nobody took it yet. */
  readonly at: Timestamp | null
}

/** What this node has kept by others. */
export interface OwnFragments extends Startable {
  /** There is something new: it is placed soon where nothing is kept now, and else with the next refresh. */
  changed(kind: FragmentKind): void
  placements(): readonly Placement[]
  /**
   * The newest that any honest holder has.
   * @throws AskeeError `mesh/*` when nobody can be asked, `codec/schema` when it was written by another version
   */
  find<S extends z.ZodType>(kind: FragmentKind, schema: S): Promise<z.output<S> | undefined>
}

/** So many nodes near an address are tried when the closest do not do: a bucket of Kademlia. */
const CANDIDATES = 20
/** Where fragments belong changes as nodes come and go. */
const LOOKUP_PERIOD: Milliseconds = 1_500_000
/** A fragment without enough holders is placed again after so long, and then after twice as long each time. */
const FIRST_RETRY: Milliseconds = 30_000
/** Peers come in crowds. */
const SETTLING: Milliseconds = 2000
/** Who declined, or does not know the protocol, is left alone for so long. */
const DECLINED_FOR: Milliseconds = 60_000
const MAX_DECLINED = 1000
const TIMEOUT: Milliseconds = 3000
/** How far the clocks of two machines of one owner may differ. */
const CLOCK_TOLERANCE: Milliseconds = 60_000

interface Kept {
  readonly fields: () => Fields | null
  holders: readonly NodeId[]
  at: Timestamp | null
  /** When it was last asked which nodes are closest. */
  lookedUp: Milliseconds
  retry: Milliseconds
  /** When it is placed next; never, while there is nothing to keep. */
  due: Milliseconds
  cancel: () => void
  /** `again`: something happened meanwhile. */
  placing: 'no' | 'yes' | 'again'
}

const NOWHERE = {
  holders: [],
  at: null,
  lookedUp: Number.NEGATIVE_INFINITY,
  retry: FIRST_RETRY,
  due: Number.POSITIVE_INFINITY,
  cancel: () => {},
  placing: 'no',
} as const

export function createOwnFragments(components: OwnFragmentsComponents): OwnFragments {
  return new FragmentsByOthers(components)
}

class FragmentsByOthers implements OwnFragments {
  readonly #components: OwnFragmentsComponents
  readonly #kept = new Map<FragmentKind, Kept>()
  readonly #declined = new Map<NodeId, Milliseconds>()
  #isRunning = false
  #endPeers = (): void => {}

  constructor(components: OwnFragmentsComponents) {
    this.#components = components
    for (const kind of KIND_NAMES) {
      const fields = components.fields[kind]
      if (fields !== undefined) this.#kept.set(kind, { fields, ...NOWHERE })
    }
  }

  async start(): Promise<void> {
    this.#isRunning = true
    this.#endPeers = this.#components.mesh.onPeer((peer, state) => {
      for (const [kind, kept] of this.#kept) {
        const isShort = kept.holders.length < FRAGMENT_KINDS[kind].copies
        const isLost = state === 'disconnected' && kept.holders.includes(peer)
        if (isIdle(kept) || !(isLost || (state === 'connected' && isShort))) continue
        kept.lookedUp = Number.NEGATIVE_INFINITY
        kept.retry = FIRST_RETRY
        this.#placeWithin(kind, kept, SETTLING)
      }
    })
    for (const [kind, kept] of this.#kept) this.#placeWithin(kind, kept, 0)
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    this.#endPeers()
    for (const kept of this.#kept.values()) {
      kept.cancel()
      kept.due = Number.POSITIVE_INFINITY
    }
  }

  changed(kind: FragmentKind): void {
    const kept = this.#kept.get(kind)
    if (kept !== undefined && isIdle(kept)) this.#placeWithin(kind, kept, SETTLING)
  }

  placements(): readonly Placement[] {
    const now = this.#components.clock.now()
    return KIND_NAMES.map((kind) => {
      const { holders = [], at = null } = this.#kept.get(kind) ?? {}
      const isOver = at === null || at + FRAGMENT_KINDS[kind].lifetime <= now
      return isOver ? { kind, holders: [], at: null } : { kind, holders, at }
    })
  }

  async find<S extends z.ZodType>(kind: FragmentKind, schema: S): Promise<z.output<S> | undefined> {
    const { mesh, owner, clock, timers } = this.#components
    const address = addressOf(owner.id, kind)
    const { copies, lifetime } = FRAGMENT_KINDS[kind]
    const ask = async (node: NodeId): Promise<Fragment | undefined> => {
      const options = { timeout: TIMEOUT, maxResponseBytes: MAX_FRAGMENT_BYTES }
      const answer = await mesh.request(node, FIND, address, options)
      if (answer.byteLength === 0) return undefined
      const fragment = verifyFragment(answer)
      const isOwn = fragment.owner === owner.id && fragment.kind === kind
      return isOwn && fragment.at + lifetime + CLOCK_TOLERANCE > clock.now() ? fragment : undefined
    }
    // A core never changes. Of the others the newest may be with any of those who were near and willing.
    const wanted = kind === 'core' ? 'first' : 'newest'
    const lookup = (count: number) => () => mesh.closestPeers(address, count)
    const rounds =
      wanted === 'first'
        ? [() => mesh.closestKnown(address, copies), lookup(copies), lookup(CANDIDATES)]
        : [lookup(CANDIDATES)]
    const asked = new Set<NodeId>()
    for (const nearest of rounds) {
      const near = await nearest()
      const candidates = near.filter((node) => !asked.has(node))
      for (const node of candidates) asked.add(node)
      const found = await search(
        { candidates, width: wanted === 'first' ? copies : CANDIDATES, wanted, ask },
        timers,
      )
      if (found !== undefined) return this.#open(found, schema)
    }
    return undefined
  }

  #placeWithin(kind: FragmentKind, kept: Kept, delay: Milliseconds): void {
    const due = this.#components.clock.monotonic() + delay
    if (kept.placing !== 'no') kept.placing = 'again'
    else if (this.#isRunning && due < kept.due) {
      kept.cancel()
      kept.due = due
      kept.cancel = this.#components.timers.after(delay, () => void this.#place(kind, kept))
    }
  }

  async #place(kind: FragmentKind, kept: Kept): Promise<void> {
    const { copies, lifetime } = FRAGMENT_KINDS[kind]
    kept.due = Number.POSITIVE_INFINITY
    let fields: Fields | null
    try {
      fields = kept.fields()
    } catch (error) {
      // A disk that fails, for instance. What a timer throws would end the agent.
      this.#components.logger.warn(
        { kind, error: errorText(error) },
        'the content of a fragment cannot be read',
      )
      this.#placeWithin(kind, kept, LOOKUP_PERIOD)
      return
    }
    if (fields === null) return
    kept.placing = 'yes'
    await this.#hand(kind, kept, fields).catch((error: unknown) => {
      this.#components.logger.debug({ kind, error: errorText(error) }, 'a fragment could not be placed')
    })
    const isShort = kept.holders.length < copies
    const isAgain = (kept.placing as Kept['placing']) === 'again'
    const refresh = lifetime / 2
    kept.placing = 'no'
    this.#placeWithin(kind, kept, isAgain ? SETTLING : isShort ? Math.min(kept.retry, refresh) : refresh)
    kept.retry = isShort ? 2 * kept.retry : FIRST_RETRY
  }

  /** At once to those who have it already, or are the closest known; where others turn out to be closer, to these as well. */
  async #hand(kind: FragmentKind, kept: Kept, fields: Fields): Promise<void> {
    const { mesh, owner, clock } = this.#components
    const { copies } = FRAGMENT_KINDS[kind]
    const address = addressOf(owner.id, kind)
    const at = Math.max(clock.now(), (kept.at ?? -1) + 1)
    const fragment = this.#seal(kind, at, fields)
    const likely = kept.holders.length > 0 ? kept.holders : mesh.closestKnown(address, copies)
    const asked = new Set(likely)
    let holders = await this.#offer(fragment, likely, copies)
    try {
      for (const count of [copies, CANDIDATES]) {
        const isSure = clock.monotonic() - kept.lookedUp < LOOKUP_PERIOD
        if (isSure && holders.length >= copies) break
        const near = await mesh.closestPeers(address, count)
        kept.lookedUp = clock.monotonic()
        const others = near.filter((node) => !asked.has(node))
        for (const node of others) asked.add(node)
        const close = holders.filter((node) => near.includes(node))
        const far = holders.filter((node) => !near.includes(node))
        const more = await this.#offer(fragment, others, copies - close.length)
        holders = [...close, ...more, ...far].slice(0, copies)
      }
    } finally {
      kept.holders = holders
      if (holders.length > 0) kept.at = at
    }
  }

  /** Hands it in at so many of these, the first ones first. @returns who keeps it */
  async #offer(fragment: Uint8Array, nodes: readonly NodeId[], copies: number): Promise<NodeId[]> {
    const now = this.#components.clock.monotonic()
    const queue = nodes.filter((node) => (this.#declined.get(node) ?? Number.NEGATIVE_INFINITY) <= now)
    const holders: NodeId[] = []
    while (holders.length < copies && queue.length > 0) {
      const asked = queue.splice(0, copies - holders.length)
      const answers = await Promise.all(asked.map((node) => this.#handIn(node, fragment)))
      holders.push(...asked.filter((_, i) => answers[i]))
    }
    return holders
  }

  async #handIn(node: NodeId, fragment: Uint8Array): Promise<boolean> {
    const { mesh, clock } = this.#components
    try {
      await mesh.request(node, KEEP, fragment, { timeout: TIMEOUT, maxResponseBytes: 0 })
      return true
    } catch (error) {
      const code = error instanceof AskeeError ? error.code : ''
      if (code === 'mesh/unsupported-protocol' || code === 'mesh/refused') {
        this.#declined.delete(node)
        this.#declined.set(node, clock.monotonic() + DECLINED_FOR)
        if (this.#declined.size > MAX_DECLINED) {
          this.#declined.delete(this.#declined.keys().next().value as NodeId)
        }
      }
      return false
    }
  }

  #seal(kind: FragmentKind, at: Timestamp, fields: Fields): Uint8Array {
    const { mesh, owner } = this.#components
    const sealed = Object.entries(fields).map(([name, value]) => [
      name,
      this.#sealing(name).seal(`${kind}/${at}`, encode(value)),
    ])
    return signFragment(owner, { node: mesh.self, kind, at, fields: Object.fromEntries(sealed) })
  }

  #open<S extends z.ZodType>({ kind, at, fields }: Fragment, schema: S): z.output<S> {
    const opened = Object.entries(fields).map(([name, sealed]) => [
      name,
      decode(this.#sealing(name).open(`${kind}/${at}`, sealed), z.unknown(), MAX_FRAGMENT_BYTES),
    ])
    return parse(Object.fromEntries(opened), schema)
  }

  #sealing(field: string) {
    return fileSealing(this.#components.random, this.#components.secret, `fragment-${field}`)
  }
}

/** Nothing of it is kept, or about to be. */
function isIdle({ due, placing }: Kept): boolean {
  return due === Number.POSITIVE_INFINITY && placing === 'no'
}
