/** Migration 5: stores with each consent the list of what it allows. A consent allows only what the text of its time named. */
import type { Database } from '../database.ts'
import { isTextOfFormat3Or4, type Terms } from './consent-text.ts'

/** Terms that were shown or granted. Each release up to 0.5.0 added the digest of its text without its new line. */
interface StoredTerms {
  readonly terms: Terms
  readonly textDigest: string
  readonly untold?: string
  readonly withoutNotices?: string
  readonly withoutRecovery?: string
  /** Since 0.6.0: what each digest that could be granted allows. */
  readonly clauses?: Readonly<Record<string, readonly string[]>>
}

const REPORTS = ['reliability-reports']
const SAVED_TASKS = [...REPORTS, 'shared-data', 'saved-states']
const NOTICES = [...SAVED_TASKS, 'zone-notices']
const RECOVERY = [...NOTICES, 'recovery-fragments', 'program']

export function storeClauses(database: Database): void {
  const update = database.prepare('UPDATE lives SET state = ? WHERE id = ?')
  const rows = database.prepare('SELECT id, state, manifest FROM lives').all()
  for (const row of rows as Record<'id' | 'state' | 'manifest', string>[]) {
    const state = JSON.parse(row.state)
    const field = state.phase === 'reviewed' ? 'shown' : 'given'
    const stored: StoredTerms | null | undefined = state[field]
    if (stored == null) continue
    const { untold: _, withoutNotices: __, withoutRecovery: ___, ...kept } = stored
    state[field] = { ...kept, clauses: listAllowed(stored, row.manifest) }
    update.run(JSON.stringify(state), row.id)
  }
}

function listAllowed(stored: StoredTerms, signedManifest: string): readonly string[] {
  const { terms, textDigest, untold, withoutNotices, withoutRecovery, clauses } = stored
  if (clauses !== undefined) return clauses[textDigest] ?? []
  if (untold === undefined || textDigest === untold) return []
  // Formats 2 to 4 stored the same fields, so only their texts differ.
  if (withoutNotices === undefined)
    return isTextOfFormat3Or4(textDigest, terms, signedManifest) ? SAVED_TASKS : REPORTS
  if (textDigest === withoutNotices) return SAVED_TASKS
  return withoutRecovery === undefined || textDigest === withoutRecovery ? NOTICES : RECOVERY
}
