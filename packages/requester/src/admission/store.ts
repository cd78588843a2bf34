import type { Digest, NodeId, Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import type { AdmissionPolicy, MemberDecision, PrivateInvitation } from '../api.ts'

export interface MemberRecord {
  readonly created: Timestamp
  readonly name?: string | undefined
  readonly label?: string | undefined
  readonly decision?: MemberDecision | undefined
  /** The id of the invitation with which the node joined. */
  readonly invitation?: string | undefined
  /** The number of the newest invitation at the node's last removal. Only a later one readmits the node. */
  readonly removedAfter?: number | undefined
  /** The researcher's mark, which overrides membership of the fleet. */
  readonly isOwn?: boolean | undefined
  /** The digest of the root that certified the node, and when its certificate expires. */
  readonly fleet?: { readonly root: Digest; readonly until: Timestamp } | undefined
}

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
  readonly #database: Database

  constructor(database: Database) {
    this.#database = database
    const rows = database.prepare('SELECT kind, key, value FROM admission').all() as Record<
      'kind' | 'key' | 'value',
      string
    >[]
    for (const { kind, key, value } of rows) this.#cache([kind, key, JSON.parse(value)] as Row)
  }

  /** Writes the rows in one durable transaction. If that fails, nothing changes. */
  write(...rows: Row[]): void {
    const upsert = this.#database.prepare('INSERT OR REPLACE INTO admission VALUES (?, ?, ?)')
    this.#database.transaction(() => {
      for (const [kind, key, value] of rows) upsert.run(kind, key, JSON.stringify(value))
    })()
    for (const row of rows) this.#cache(row)
  }

  #cache([kind, key, value]: Row): void {
    if (kind === 'policy') this.policy = value
    else if (kind === 'member') this.members.set(key, value)
    else this.invitations.set(key, value)
  }
}
