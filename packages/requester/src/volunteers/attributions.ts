import { AskeeError, type NodeId } from '@askee/core'
import { type Database, pinCommits } from '@askee/store'
import type { Attribution, Attributions } from '../api.ts'

/** Any peer can choose a name. Beyond this many rows, only a volunteer's offer adds one. */
const MAX_ROWS = 100_000

interface Row {
  readonly showsId: 0 | 1
  readonly name: string | null
  /** 0 until the volunteer has made a choice. */
  readonly sequence: number
}

/** Stores how published records may identify each volunteer. */
export class AttributionStore implements Attributions {
  readonly #database: Database
  readonly #successorOf: (node: NodeId) => NodeId | undefined
  readonly #select
  readonly #upsert
  #rows: number

  /** @param successorOf returns the node to which a retired node's standing has moved */
  constructor(database: Database, successorOf: (node: NodeId) => NodeId | undefined) {
    this.#database = database
    this.#successorOf = successorOf
    this.#select = database.prepare(
      'SELECT shows_id AS showsId, name, sequence FROM attributions WHERE node = ?',
    )
    this.#upsert = database.prepare('INSERT OR REPLACE INTO attributions VALUES (?, ?, ?, ?)')
    this.#rows = database.prepare('SELECT count(*) FROM attributions').pluck().get() as number
  }

  of(node: NodeId): Attribution {
    // The owner of a lost computer changes or withdraws the name from the computer that replaced it.
    const lineage = new Set([node])
    for (const one of lineage) lineage.add(this.#successorOf(one) ?? one)
    const rows = [...lineage].map((one) => this.#read(one))
    return { name: rows.findLast((row) => row?.sequence)?.name ?? null, mayShowId: rows[0]?.showsId === 1 }
  }

  setName(node: NodeId, { name, sequence }: Pick<Row, 'name' | 'sequence'>): number {
    const row = this.#read(node)
    if (row !== undefined && row.sequence >= sequence) return row.sequence
    if (row === undefined && this.#rows >= MAX_ROWS)
      throw new AskeeError('compute/enough-nodes', 'the project stores no more names')
    this.#write(node, row, { name, sequence })
    return sequence
  }

  /** Records what the consent in a volunteer's latest offer permits. */
  setMayShowId(node: NodeId, mayShowId: boolean): void {
    const row = this.#read(node)
    const showsId = mayShowId ? 1 : 0
    if ((row?.showsId ?? 0) !== showsId) this.#write(node, row, { showsId })
  }

  #read(node: NodeId): Row | undefined {
    return this.#select.get(node) as Row | undefined
  }

  #write(node: NodeId, before: Row | undefined, change: Partial<Row>): void {
    const { showsId = 0, name = null, sequence = 0 } = { ...before, ...change }
    this.#upsert.run(node, showsId, name, sequence)
    if (before === undefined) this.#rows++
    // An older copy of the file must not bring back what was withdrawn.
    else if (before.showsId > showsId || (before.name !== null && before.name !== name))
      pinCommits(this.#database)
  }
}
