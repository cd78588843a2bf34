import {
  AskeeError,
  BoundedMap,
  type Clock,
  createTokenBucket,
  type NodeId,
  orUndefined,
  toHex,
} from '@askee/core'
import { type FragmentProject, MAX_PROJECT_LASTING_BYTES, ProjectQuota } from '../project-quota.ts'
import { type LastingFragment, lastingDhtKey, verifyLastingFragment } from './document.ts'

/** An upper bound for what the disk stores with each fragment. */
const ENTRY_OVERHEAD_BYTES = 160
/** A known volunteer has no such limit, only its quota. */
const MAX_PER_STRANGER = 16
/** A volunteer publishes after each change, and otherwise at most four times a day. */
const VOLUNTEER_WRITE_RATE = { burst: 30, perSecond: 1 / 600 }
/** Shared by the nodes that an open project admits without knowing them. They can write about 600 MB a day. */
const STRANGER_WRITE_RATE = { burst: 2000, perSecond: 1 / 5 }
const MAX_WRITERS = 10_000

export interface HeldFragment {
  readonly fragment: LastingFragment
  /** The node whose quota is charged, usually the sender of the first version. */
  readonly sender: NodeId
  readonly overdueHours: number
}

export interface LastingFragmentRow {
  readonly key: string
  readonly bytes: Uint8Array
  readonly sender: NodeId
  readonly overdueHours: number
}

/** Stores each fragment separately, so that a change does not rewrite those of all volunteers. */
export interface LastingFragmentTable {
  /** Least recently written first. */
  read(): LastingFragmentRow[]
  /** One durable transaction. */
  write(changed: readonly LastingFragmentRow[], deleted: readonly string[]): void
}

export const keyOf = ({ owner }: LastingFragment): string => toHex(lastingDhtKey(owner))
export const sizeOf = ({ fragment }: HeldFragment): number => fragment.bytes.byteLength + ENTRY_OVERHEAD_BYTES

/** A project's copy of each volunteer's lasting fragment, on disk. */
export class ProjectLastingStore {
  readonly #table: LastingFragmentTable
  readonly #project: FragmentProject
  readonly #clock: Clock
  readonly #entries = new Map<string, HeldFragment>()
  readonly #quota = new ProjectQuota(MAX_PROJECT_LASTING_BYTES)
  readonly #writers = new BoundedMap<NodeId, () => boolean>(MAX_WRITERS)
  readonly #mayStrangerWrite: () => boolean

  constructor(table: LastingFragmentTable, project: FragmentProject, clock: Clock) {
    this.#table = table
    this.#project = project
    this.#clock = clock
    this.#mayStrangerWrite = createTokenBucket(clock, STRANGER_WRITE_RATE)
  }

  load(): void {
    for (const { bytes, sender, overdueHours } of this.#table.read()) {
      const fragment = orUndefined(() => verifyLastingFragment(bytes))
      if (fragment !== undefined) this.#cache({ fragment, sender, overdueHours })
    }
  }

  get(key: string): HeldFragment | undefined {
    return this.#entries.get(key)
  }

  all(): HeldFragment[] {
    return [...this.#entries.values()]
  }

  /** @throws AskeeError `fragments/full`, `fragments/too-many`, or the table's error */
  keep(fragment: LastingFragment, from: NodeId): void {
    const before = this.#entries.get(keyOf(fragment))
    const isKnown = this.#project.knows(from)
    if (before === undefined && !isKnown && this.#quota.keysOf(from).length >= MAX_PER_STRANGER)
      throw new AskeeError(
        'fragments/too-many',
        `expected at most ${MAX_PER_STRANGER} fragments from one computer`,
      )
    // The project no longer knows a node that a restore has retired.
    const staysCharged = before !== undefined && (!isKnown || this.#project.knows(before.sender))
    const entry = { fragment, sender: staysCharged ? before.sender : from, overdueHours: 0 }
    const charge = { sender: entry.sender, bytes: sizeOf(entry) }
    const evicted = this.#quota.plan(keyOf(fragment), charge, this.#project)
    const isWithdrawal = fragment.sealed === null && before?.fragment.sealed != null
    if (!isWithdrawal && !this.#mayWrite(from))
      throw new AskeeError('fragments/full', 'there is no room for more fragments')
    this.write([entry], evicted)
  }

  write(changed: readonly HeldFragment[], deleted: readonly string[]): void {
    if (changed.length + deleted.length === 0) return
    this.#table.write(
      changed.map(({ fragment, ...rest }) => ({ ...rest, key: keyOf(fragment), bytes: fragment.bytes })),
      deleted,
    )
    for (const key of deleted) {
      this.#entries.delete(key)
      this.#quota.delete(key)
    }
    for (const entry of changed) this.#cache(entry)
  }

  #cache(entry: HeldFragment): void {
    const key = keyOf(entry.fragment)
    this.#entries.set(key, entry)
    this.#quota.add(key, { sender: entry.sender, bytes: sizeOf(entry) })
  }

  #mayWrite(node: NodeId): boolean {
    const mayWrite = this.#writers.get(node) ?? createTokenBucket(this.#clock, VOLUNTEER_WRITE_RATE)
    this.#writers.set(node, mayWrite)
    return mayWrite() && (this.#project.knows(node) || this.#mayStrangerWrite())
  }
}
