import type { Database } from '@askee/store'
import type { LastingFragmentRow, LastingFragmentTable } from '../fragments/index.ts'

/** @param database opened with PERSONALITY_MIGRATIONS */
export function openLastingFragmentTable(database: Database): LastingFragmentTable {
  const select = database.prepare(
    'SELECT key, bytes, sender, overdue_hours AS overdueHours FROM volunteer_fragments ORDER BY rowid',
  )
  const put = database.prepare('INSERT OR REPLACE INTO volunteer_fragments VALUES (?, ?, ?, ?)')
  const remove = database.prepare('DELETE FROM volunteer_fragments WHERE key = ?')
  return {
    read: () =>
      (select.all() as LastingFragmentRow[]).map((row) => ({ ...row, bytes: new Uint8Array(row.bytes) })),
    write: database.transaction((changed, deleted) => {
      for (const key of deleted) remove.run(key)
      for (const { key, bytes, sender, overdueHours } of changed)
        put.run(key, Buffer.from(bytes), sender, overdueHours)
    }),
  }
}
