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
import { LastingFragmentClient, type LastingFragmentMesh } from './client.ts'
import { isCurrent, type LastingFragment, lastingDhtKey, verifyLastingFragment } from './document.ts'
import { FETCH_LIMITS, FETCH_PROTOCOL, STORE_LIMITS, STORE_PROTOCOL } from './protocol.ts'

/** The quota on disk. The consent text states it. */
export const MAX_HELD_LASTING_BYTES = 1024 * 1024
/** An upper bound for what the file adds to each fragment. */
const ENTRY_OVERHEAD_BYTES = 160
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
  /** The permission to hold any fragment, or one from this sender. */
  readonly permission: (sender?: NodeId) => HoldingPermission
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

interface Entry {
  readonly fragment: LastingFragment
  readonly sender: string
  readonly overdueHours: number
  /** On the monotonic clock. */
  replicateAt: Milliseconds
}

const keyOf = ({ owner }: LastingFragment): string => toHex(lastingDhtKey(owner))
const sizeOf = (entries: readonly Entry[]): number =>
  entries.reduce((sum, { fragment }) => sum + fragment.bytes.byteLength + ENTRY_OVERHEAD_BYTES, 0)

export function createLastingHolder(components: LastingHolderComponents): LastingHolder {
  const { mesh, file, permission, clock, timers, logger } = components
  const client = new LastingFragmentClient(mesh, clock)
  const mayWrite = createTokenBucket(clock, WRITE_RATE)
  const stopping = new AbortController()
  let entries = new Map<string, Entry>()
  let subscriptions: (() => void)[] = []

  const all = (): Entry[] => [...entries.values()]
  const report = (error: unknown): void =>
    logger.warn({ error: errorText(error) }, 'the recovery fragments of others could not be maintained')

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

  /** Stores a fragment, or returns the newer version that is stored. No current fragment is evicted for another. */
  function store(fragment: LastingFragment, sender: NodeId): Uint8Array {
    const now = clock.now()
    const before = entries.get(keyOf(fragment))
    const isWithdrawal = fragment.sealed === null && before?.fragment.sealed != null
    if (!isWithdrawal && permission(sender) !== 'granted')
      throw new AskeeError('fragments/declined', 'this machine keeps nothing on disk for others')
    if (!isCurrent(fragment, now))
      throw new AskeeError('fragments/stale', 'the fragment has expired, or a clock is wrong')
    if (before !== undefined && isCurrent(before.fragment, now) && before.fragment.at >= fragment.at)
      return bytesEqual(before.fragment.bytes, fragment.bytes) ? EMPTY : before.fragment.bytes
    const others = all().filter((entry) => entry !== before)
    if (before === undefined && others.filter((entry) => entry.sender === sender).length >= MAX_PER_SENDER)
      throw new AskeeError('fragments/too-many', `expected at most ${MAX_PER_SENDER} fragments from one node`)
    const replicateAt = clock.monotonic() + REPLICATION_PERIOD
    const next = [...others, { fragment, sender: before?.sender ?? sender, overdueHours: 0, replicateAt }]
    if (sizeOf(next) > MAX_HELD_LASTING_BYTES || !(isWithdrawal || mayWrite()) || !trySave(next))
      throw new AskeeError('fragments/full', 'there is no room for more fragments')
    return EMPTY
  }

  function enforcePermission(): void {
    if (entries.size > 0 && permission() === 'none') trySave([])
  }

  function expire(): void {
    // The clock has jumped, and may yet be corrected.
    if (confirmedTime(clock) < clock.now() - HOUR) return
    const isAllowed = permission() === 'granted'
    const isOverdue = ({ fragment }: Entry): boolean => !isAllowed || !isCurrent(fragment, clock.now())
    if (!all().some((entry) => entry.overdueHours > 0 || isOverdue(entry))) return
    const aged = all().map((entry) => ({
      ...entry,
      overdueHours: isOverdue(entry) ? entry.overdueHours + 1 : 0,
    }))
    trySave(aged.filter(({ overdueHours }) => overdueHours < GRACE_HOURS))
  }

  async function replicate(entry: Entry): Promise<void> {
    const { fragment, sender } = entry
    entry.replicateAt = clock.monotonic() + REPLICATION_PERIOD
    const { newer } = await client.place(fragment, client.listCandidates(fragment.owner), stopping.signal)
    if (!stopping.signal.aborted) for (const version of newer) store(version, sender as NodeId)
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
    holds: () => ({
      count: all().filter(({ fragment }) => fragment.sealed !== null).length,
      bytes: sizeOf(all()),
    }),
    enforcePermission,
    async start() {
      const stored = file.read()
      const replicateAt = clock.monotonic()
      // Other holders replace the fragments of a damaged file.
      if (Array.isArray(stored))
        cache(
          stored.map(({ bytes, ...rest }) => ({
            ...rest,
            fragment: verifyLastingFragment(bytes),
            replicateAt,
          })),
        )
      subscriptions = [
        mesh.handle(STORE_PROTOCOL, STORE_LIMITS, async ({ from, body }) =>
          store(verifyLastingFragment(body), from),
        ),
        mesh.handle(FETCH_PROTOCOL, FETCH_LIMITS, async ({ body }) => {
          const fragment = entries.get(toHex(body))?.fragment
          return fragment !== undefined && isCurrent(fragment, clock.now()) ? fragment.bytes : EMPTY
        }),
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
