import { type DatabaseEncryptionOptions, JOURNAL_MIGRATIONS, openDatabase } from '@askee/store'
import { AdmissionStore } from './store.ts'

/**
 * Makes every volunteer wait for approval, because a later block or exclusion may have been lost. For the same reason, approvals
 * and marks as the researcher's own machine are withdrawn. Memberships remain, and count again once the mode is changed back.
 * @param isJournalIntact if so, a node that never had a project is left unchanged
 * @returns whether admission was closed
 */
export function closeAdmission(
  journal: string,
  sealing: DatabaseEncryptionOptions,
  isJournalIntact: boolean,
): boolean {
  const database = openDatabase(journal, JOURNAL_MIGRATIONS, sealing)
  try {
    const used = database
      .prepare("SELECT 1 FROM campaigns UNION ALL SELECT 1 FROM admission WHERE kind != 'upgrade'")
      .get()
    if (isJournalIntact && used === undefined) return false
    const store = new AdmissionStore(database)
    database.transaction(() => {
      store.write(['policy', '', { ...store.policy, mode: 'approved' }])
      for (const [node, record] of store.members) {
        const decision = record.decision === 'approved' ? undefined : record.decision
        const isOwn = record.isOwn === false ? false : undefined
        store.write(['member', node, { ...record, decision, isOwn }])
      }
      database.exec(`UPDATE campaigns SET summary = NULL, config = json_set(config, '$.admission', 'approved')
        WHERE config ->> 'admission' IS NOT NULL`)
    })()
    return true
  } finally {
    database.close()
  }
}
