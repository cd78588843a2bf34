import type { CampaignId } from '@askee/core'
import type { Database } from '@askee/store'
import type { CallIndex, CallMatch, CampaignCalls } from '../api.ts'

/** Limits a lookup to the newest campaigns with a key, because a loop may have sent a call in thousands. */
const MAX_MATCHES_PER_KEY = 16

/** The part of the journal by which a later run of a script finds the campaigns that have its calls. */
export class JournalCallIndex implements CallIndex {
  readonly #database: Database

  constructor(database: Database) {
    this.#database = database
  }

  /** Call it in the transaction that creates the campaign. */
  add(id: CampaignId, { run, keys, description }: CampaignCalls): void {
    const { lastInsertRowid } = this.#database
      .prepare('INSERT INTO calls (campaign, run, description) VALUES (?, ?, ?)')
      .run(id, run, description)
    this.#database
      .prepare('INSERT OR IGNORE INTO call_keys SELECT ?, value, ? FROM json_each(?)')
      .run(id, lastInsertRowid, JSON.stringify(keys))
  }

  /** Call it in the transaction that creates the copy. */
  copy(source: CampaignId, id: CampaignId): void {
    const calls = this.#database.prepare('SELECT run, description FROM calls WHERE campaign = ?').get(source)
    if (calls === undefined) return
    const keys = this.#database.prepare('SELECT key FROM call_keys WHERE campaign = ?').pluck().all(source)
    this.add(id, { ...(calls as Omit<CampaignCalls, 'keys'>), keys: keys as string[] })
  }

  find(keys: readonly string[]): CallMatch[] {
    return this.#database
      .prepare(
        `SELECT campaign, run, sequence, count(*) AS count FROM json_each(?) AS wanted JOIN calls ON sequence IN (
           SELECT sequence FROM call_keys WHERE key = wanted.value ORDER BY sequence DESC LIMIT ${MAX_MATCHES_PER_KEY}
         ) GROUP BY sequence`,
      )
      .all(JSON.stringify(keys)) as CallMatch[]
  }

  describe(id: string): string | undefined {
    const select = this.#database.prepare('SELECT description FROM calls WHERE campaign = ?')
    return select.pluck().get(id) as string | undefined
  }

  lastSequence(): number {
    return this.#database.prepare('SELECT coalesce(max(sequence), 0) FROM calls').pluck().get() as number
  }
}
