import type { Digest, NodeId, Timestamp } from '@askee/core'
import { type Database, pinCommits } from '@askee/store'
import type { AdmissionPolicy, PrivateInvitation } from '../api.ts'
import { isOnlyPublicMember, type MemberRecord, placeOf } from './member.ts'

export interface InvitationRecord extends Omit<PrivateInvitation, 'secret'> {
  /** The order of creation, from 1. Unlike a time, it is not affected by a change of the clock. */
  readonly number: number
  /** Null once the invitation is withdrawn. */
  readonly secret: string | null
  readonly machines: number
}

type Row =
  | readonly [kind: 'policy', key: '', value: AdmissionPolicy]
  | readonly [kind: 'member', key: NodeId, value: MemberRecord]
  | readonly [kind: 'invitation', key: Digest, value: InvitationRecord]

/** The admission records in the journal's database, with a copy in memory. */
export class AdmissionStore {
  policy: AdmissionPolicy = { mode: null, fleet: null }
  readonly members = new Map<NodeId, MemberRecord>()
  /** By the key that volunteers present. */
  readonly invitations = new Map<Digest, InvitationRecord>()
  /** The node that each personality was last seen on. Its record may name another personality by now. */
  readonly personalities = new Map<NodeId, NodeId>()
  /** The same for aliases. They come first, because a node may have joined with a personality while that was void. */
  readonly aliases = new Map<NodeId, NodeId>()
  readonly #database: Database

  constructor(database: Database) {
    this.#database = database
    const rows = database.prepare("SELECT * FROM admission WHERE kind != 'upgrade'").all() as Record<
      'kind' | 'key' | 'value',
      string
    >[]
    for (const { kind, key, value } of rows) this.#cache([kind, key, JSON.parse(value)] as Row)
  }

  /** Writes the rows in one durable transaction. If that fails, nothing changes. */
  write(...rows: Row[]): void {
    this.#commit(rows)
  }

  /**
   * Completes the journal's migration 19, which cannot read the list of volunteers. If the project never chose a mode, its
   * volunteers and the nodes with a live consent in its campaigns become members. Later calls do nothing.
   */
  adoptVolunteers(listVolunteers: () => readonly NodeId[], now: Timestamp): void {
    if (this.#database.prepare("SELECT 1 FROM admission WHERE kind = 'upgrade'").get() === undefined) return
    const select =
      "SELECT substr(key, 6) FROM records WHERE key GLOB 'node/*' AND value ->> 'consentExpires' > ?"
    const workers = this.#database.prepare(select).pluck().all(now) as NodeId[]
    const nodes = this.policy.mode === null ? [...new Set([...listVolunteers(), ...workers])] : []
    const rows = nodes.flatMap((node): Row[] => {
      const record = this.members.get(node) ?? { created: now }
      return record.site || record.successor ? [] : [['member', node, { ...record, isPublicMember: true }]]
    })
    this.#commit(rows, () => this.#database.exec("DELETE FROM admission WHERE kind = 'upgrade'"))
  }

  /** Writes the records of a retired node and of its successor, and moves its count of right results. */
  writeMove(from: NodeId, retired: MemberRecord, to: NodeId, merged: MemberRecord): void {
    const rows: Row[] = [
      ['member', from, retired],
      ['member', to, merged],
    ]
    this.#commit(rows, () => {
      const add = `INSERT INTO conduct (node, agreed, decided) SELECT ?, agreed, decided FROM conduct WHERE node = ?
        ON CONFLICT (node) DO UPDATE SET agreed = agreed + excluded.agreed, decided = decided + excluded.decided`
      this.#database.prepare(add).run(to, from)
      this.#database.prepare('DELETE FROM conduct WHERE node = ?').run(from)
    })
  }

  /** Deletes the records of nodes that take no place in an invitation, with their counts of right results. */
  delete(nodes: readonly NodeId[]): void {
    const member = this.#database.prepare("DELETE FROM admission WHERE kind = 'member' AND key = ?")
    const conduct = this.#database.prepare('DELETE FROM conduct WHERE node = ?')
    this.#commit([], () => {
      for (const node of nodes) for (const statement of [member, conduct]) statement.run(node)
    })
    for (const node of nodes) this.members.delete(node)
  }

  /** Deletes the mere public members that are no longer among the volunteers. They need a valid invitation to return. */
  evictPublicMembers(volunteers: readonly NodeId[]): void {
    const kept = new Set(volunteers)
    const gone = [...this.members].filter(([node, record]) => isOnlyPublicMember(record) && !kept.has(node))
    this.delete(gone.map(([node]) => node))
  }

  /** The fuel that the stored campaigns credit to a node. */
  creditOf(node: NodeId): bigint {
    const select = 'SELECT value FROM records WHERE campaign IN (SELECT id FROM campaigns) AND key = ?'
    const values = this.#database.prepare(select).pluck().all(`credit/${node}`) as string[]
    return values.reduce((sum, value) => sum + BigInt(JSON.parse(value)), 0n)
  }

  /** The invitations whose number of machines the rows change. */
  #countPlaces(rows: readonly Row[]): Row[] {
    const moves = rows.flatMap(([kind, node, record]) =>
      kind === 'member' ? [{ left: placeOf(this.members.get(node)), taken: placeOf(record) }] : [],
    )
    return [...this.invitations].flatMap(([key, invitation]): Row[] => {
      const { id, machines } = invitation
      const change = moves.reduce(
        (sum, { left, taken }) => sum + Number(taken === id) - Number(left === id),
        0,
      )
      return change === 0 ? [] : [['invitation', key, { ...invitation, machines: machines + change }]]
    })
  }

  #commit(changed: readonly Row[], alsoWrite?: () => void): void {
    const rows = [...changed, ...this.#countPlaces(changed)]
    const upsert = this.#database.prepare('INSERT OR REPLACE INTO admission VALUES (?, ?, ?)')
    this.#database.transaction(() => {
      for (const [kind, key, value] of rows) upsert.run(kind, key, JSON.stringify(value))
      alsoWrite?.()
    })()
    if (rows.some((row) => this.#mayRestrict(row))) pinCommits(this.#database)
    for (const row of rows) this.#cache(row)
  }

  /** Whether losing the row could widen a right. A crowd that joins an unlimited invitation writes no such row. */
  #mayRestrict([kind, key, value]: Row): boolean {
    if (kind === 'policy') return true
    if (kind === 'invitation') return value.secret === null || typeof value.maxMachines === 'number'
    const before = this.members.get(key)
    return (['decision', 'isForgotten', 'isOwn', 'successor', 'replaced', 'isDisputed'] as const).some(
      (field) => value[field] !== before?.[field],
    )
  }

  #cache([kind, key, value]: Row): void {
    if (kind === 'policy') this.policy = value
    else if (kind === 'member') this.members.set(key, value)
    else this.invitations.set(key, value)
    if (kind === 'member' && value.personality) this.personalities.set(value.personality.id, key)
    if (kind === 'member') for (const alias of value.aliases ?? []) this.aliases.set(alias, key)
  }
}
