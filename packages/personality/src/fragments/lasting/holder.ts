import {
  AskeeError,
  bytesEqual,
  type Clock,
  confirmedTime,
  createTokenBucket,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timers,
  toHex,
} from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import { z } from 'zod'
import type { FragmentProject } from '../project-quota.ts'
import { LastingFragmentClient, type LastingFragmentMesh } from './client.ts'
import { isCurrent, type LastingFragment, verifyLastingFragment } from './document.ts'
import {
  type HeldFragment,
  keyOf,
  type LastingFragmentTable,
  ProjectLastingStore,
  sizeOf,
} from './project-store.ts'
import { FETCH_LIMITS, FETCH_PROTOCOL, STORE_LIMITS, STORE_PROTOCOL } from './protocol.ts'

/** The quota on disk. The consent text states it. */
export const MAX_HELD_LASTING_BYTES = 1024 * 1024
const MAX_PER_SENDER = 16
/** Each change rewrites the file, so this limits what peers can cause to about 3 GB a day, withdrawals included. */
const WRITE_RATE = { burst: 200, perSecond: 1 / 60 }
/** Hours of running time for which a fragment must seem expired before it is erased, because the clock may be wrong. */
const GRACE_HOURS = 48
const REPLICATION_PERIOD: Milliseconds = 6 * HOUR
const MAX_REPLICATIONS_PER_MINUTE = 4
const EMPTY = new Uint8Array(0)

export const heldFragmentsSchema = z.array(
  z.object({
    bytes: z.custom<Uint8Array>((value) => value instanceof Uint8Array),
    sender: z.string(),
    overdueHours: z.number(),
  }),
)
type HeldFragments = z.output<typeof heldFragmentsSchema>

/** Whether the user allows fragments on disk. `lapsed` is a permission that has expired or is suspended. */
export type HoldingPermission = 'granted' | 'lapsed' | 'none'

export interface LastingHolderComponents {
  readonly mesh: LastingFragmentMesh & Pick<Mesh, 'handle'>
  readonly file: { read(): HeldFragments | undefined | 'damaged'; write(all: HeldFragments): void }
  readonly permission: () => HoldingPermission
  /** A project stores its volunteers' fragments in a space of their own, whatever `permission` returns. */
  readonly project?: FragmentProject & { readonly table: LastingFragmentTable }
  /** The projects that this node helps. They get no replicas, which would use up this node's share there. */
  readonly helpedProjects?: () => readonly NodeId[]
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** Stores others' lasting fragments on disk, and replaces the copies of holders that have left. */
export interface LastingHolder extends Startable {
  holds(): { readonly count: number; readonly bytes: number }
  /** Erases all fragments if the user has withdrawn the permission. This also runs every minute. */
  enforcePermission(): void
}

interface Entry extends HeldFragment {
  /** On the monotonic clock. */
  replicateAt: Milliseconds
}

const totalSize = (entries: readonly HeldFragment[]): number =>
  entries.reduce((sum, entry) => sum + sizeOf(entry), 0)

export function createLastingHolder(components: LastingHolderComponents): LastingHolder {
  const { mesh, file, permission, project, clock, timers, logger } = components
  const volunteers = project && new ProjectLastingStore(project.table, project, clock)
  const client = new LastingFragmentClient(mesh, clock, timers)
  const mayWrite = createTokenBucket(clock, WRITE_RATE)
  const stopping = new AbortController()
  let entries = new Map<string, Entry>()
  let subscriptions: (() => void)[] = []

  const all = (): Entry[] => [...entries.values()]
  const report = (error: unknown): void =>
    logger.warn({ error: errorText(error) }, 'the backups of others could not be maintained')

  function cache(next: readonly Entry[]): void {
    entries = new Map(next.map((entry) => [keyOf(entry.fragment), entry]))
  }

  function save(next: readonly Entry[]): void {
    file.write(next.map(({ fragment: { bytes }, sender, overdueHours }) => ({ bytes, sender, overdueHours })))
    cache(next)
  }

  function trySave(next: readonly Entry[]): boolean {
    try {
      save(next)
      return true
    } catch (error) {
      report(error)
      return false
    }
  }

  /** The newest current version in either space. */
  function find(key: string): LastingFragment | undefined {
    return [volunteers?.get(key), entries.get(key)]
      .flatMap((entry) => (entry && isCurrent(entry.fragment, clock.now()) ? entry.fragment : []))
      .sort((a, b) => b.at - a.at)[0]
  }

  /** Stores a fragment, or returns the newer version that is stored. A volunteer evicts no current fragment for another. */
  function store(fragment: LastingFragment, sender: NodeId): Uint8Array {
    const now = clock.now()
    const key = keyOf(fragment)
    const before = entries.get(key)
    const withdraws = (entry?: HeldFragment) => fragment.sealed === null && entry?.fragment.sealed != null
    const isWithdrawal = withdraws(before)
    const isForProject = project?.admits(sender) || withdraws(volunteers?.get(key))
    if (!isWithdrawal && !isForProject && permission() !== 'granted')
      throw new AskeeError('fragments/declined', 'this computer keeps nothing on disk for others')
    if (!isCurrent(fragment, now))
      throw new AskeeError('fragments/stale', 'the fragment has expired, or a clock is wrong')
    const held = find(key)
    if (held !== undefined && held.at >= fragment.at)
      return bytesEqual(held.bytes, fragment.bytes) ? EMPTY : held.bytes
    const others = all().filter((entry) => entry !== before)
    if (isForProject) {
      volunteers?.keep(fragment, sender)
      if (before !== undefined) trySave(others)
      return EMPTY
    }
    if (before === undefined && others.filter((entry) => entry.sender === sender).length >= MAX_PER_SENDER)
      throw new AskeeError(
        'fragments/too-many',
        `expected at most ${MAX_PER_SENDER} fragments from one computer`,
      )
    const replicateAt = clock.monotonic() + REPLICATION_PERIOD
    const next = [...others, { fragment, sender: before?.sender ?? sender, overdueHours: 0, replicateAt }]
    if (totalSize(next) > MAX_HELD_LASTING_BYTES || !(isWithdrawal || mayWrite()) || !trySave(next))
      throw new AskeeError('fragments/full', 'there is no room for more fragments')
    return EMPTY
  }

  function tryWriteVolunteers(changed: readonly HeldFragment[], deleted: readonly HeldFragment[]): void {
    try {
      volunteers?.write(
        changed,
        deleted.map(({ fragment }) => keyOf(fragment)),
      )
    } catch (error) {
      report(error)
    }
  }

  function enforcePermission(): void {
    const isProject = project?.admits() === true
    if (!isProject) tryWriteVolunteers([], volunteers?.all() ?? [])
    if (entries.size === 0 || permission() !== 'none') return
    // The file may hold copies that belong in the project's store.
    const copies = all().filter(({ fragment }) => isProject && !volunteers?.get(keyOf(fragment)))
    tryWriteVolunteers(copies, [])
    trySave([])
  }

  function expire(): void {
    // The clock has jumped, and may yet be corrected.
    if (confirmedTime(clock) < clock.now() - HOUR) return
    const age = ({ fragment, overdueHours }: HeldFragment, isAllowed = true): number =>
      isAllowed && isCurrent(fragment, clock.now()) ? 0 : overdueHours + 1
    const isKept = ({ overdueHours }: HeldFragment): boolean => overdueHours < GRACE_HOURS
    const changed = (volunteers?.all() ?? []).flatMap((entry) =>
      age(entry) === entry.overdueHours ? [] : { ...entry, overdueHours: age(entry) },
    )
    tryWriteVolunteers(
      changed.filter(isKept),
      changed.filter((entry) => !isKept(entry)),
    )
    const isAllowed = permission() === 'granted'
    if (all().every((entry) => age(entry, isAllowed) === entry.overdueHours)) return
    trySave(
      all()
        .map((entry) => ({ ...entry, overdueHours: age(entry, isAllowed) }))
        .filter(isKept),
    )
  }

  async function replicate(entry: Entry): Promise<void> {
    const { fragment, sender } = entry
    entry.replicateAt = clock.monotonic() + REPLICATION_PERIOD
    const helped = components.helpedProjects?.() ?? []
    const candidates = client.listCandidates(fragment.owner).filter((node) => !helped.includes(node))
    const { newer } = await client.place(fragment, candidates, stopping.signal)
    if (!stopping.signal.aborted) for (const version of newer) store(version, sender)
  }

  function maintain(): void {
    enforcePermission()
    const due = all().filter(
      (entry) => entry.replicateAt <= clock.monotonic() && isCurrent(entry.fragment, clock.now()),
    )
    if (due.length === 0 || permission() !== 'granted' || mesh.peers().length === 0) return
    due.sort((a, b) => a.replicateAt - b.replicateAt)
    for (const entry of due.slice(0, MAX_REPLICATIONS_PER_MINUTE)) replicate(entry).catch(report)
  }

  return {
    holds() {
      const held = [...all(), ...(volunteers?.all() ?? [])]
      return { count: held.filter(({ fragment }) => fragment.sealed !== null).length, bytes: totalSize(held) }
    },
    enforcePermission,
    async start() {
      volunteers?.load()
      const stored = file.read()
      const replicateAt = clock.monotonic()
      // Other holders replace the fragments of a damaged file.
      if (Array.isArray(stored))
        cache(
          stored.map(({ bytes, sender, overdueHours }) => ({
            sender: sender as NodeId,
            overdueHours,
            fragment: verifyLastingFragment(bytes),
            replicateAt,
          })),
        )
      subscriptions = [
        mesh.handle(STORE_PROTOCOL, STORE_LIMITS, async ({ from, body }) =>
          store(verifyLastingFragment(body), from),
        ),
        mesh.handle(FETCH_PROTOCOL, FETCH_LIMITS, async ({ body }) => find(toHex(body))?.bytes ?? EMPTY),
        timers.every(MINUTE, maintain),
        timers.every(HOUR, expire),
      ]
    },
    async stop() {
      for (const unsubscribe of subscriptions.splice(0)) unsubscribe()
      stopping.abort()
    },
  }
}
