import type { Timestamp } from '@askee/core'
import { type Database, pinCommits } from '@askee/store'
import type { ConsentChoices } from '../terms.ts'
import type { SignedConsent } from '../token/grant.ts'
import type { Decision } from './last-choice.ts'
import type { ConsentState } from './state.ts'

/** The volunteer's choices. They are stored with the state, but outlast its phases. */
export interface StoredChoices {
  decision?: Decision | undefined
  /** The choices of the last review, which a grant turns into the decision. */
  pending?: ConsentChoices | undefined
}

export interface ConsentRow extends StoredChoices {
  readonly id: string
  /** The signed manifest. */
  readonly text: string
  state: ConsentState
  statusIndex: number | null
  changed: Timestamp
}

export type TokenRow = Readonly<Record<'id' | 'token' | 'certificate', string>>

interface EpochRow {
  readonly epoch: number
  /** The revocation certificate that was signed in advance for the next epoch increase. */
  readonly next: string | null
  /** The revocation certificate of the last epoch increase. */
  readonly last: string | null
}

type StoredConsentRow = Omit<ConsentRow, 'state' | keyof StoredChoices> & { state: string }

/** Database access for the registry. It contains no consent logic. */
export interface ConsentTables {
  consents(): ConsentRow[]
  tokens(): TokenRow[]
  saveConsent(row: ConsentRow): void
  saveToken(consent: string, signed: SignedConsent): void
  epoch(): EpochRow
  saveEpoch(row: EpochRow): void
  /** Records that this database was restored from a backup; see `ConsentInventory.areComplete`. */
  saveRestored(): void
  /** Runs `body` in one transaction, whose loss is later detected as a rollback. */
  atomically(body: () => void): void
}

/** Prepares the registry's queries on a database that was migrated with `CONSENT_MIGRATIONS`. */
export function createConsentTables(database: Database): ConsentTables {
  const upsert = database.prepare(
    `INSERT INTO lives (id, state, manifest, status_index, changed) VALUES (?, ?, ?, ?, ?)
     ON CONFLICT (id) DO UPDATE SET state = excluded.state, status_index = excluded.status_index, changed = excluded.changed`,
  )
  const insert = database.prepare('INSERT INTO tokens (id, life, token, certificate) VALUES (?, ?, ?, ?)')
  const upsertEpoch = database.prepare(
    `INSERT INTO own_epoch (one, epoch, certificate, told) VALUES (1, ?, ?, ?)
     ON CONFLICT (one) DO UPDATE SET epoch = excluded.epoch, certificate = excluded.certificate, told = excluded.told`,
  )
  const selectEpoch = 'SELECT epoch, certificate AS next, told AS last FROM own_epoch'
  return {
    consents() {
      const select = 'SELECT id, state, manifest AS text, status_index AS statusIndex, changed FROM lives'
      const rows = database.prepare(`${select} ORDER BY changed, id`).all() as StoredConsentRow[]
      return rows.map((row) => {
        const { decision, pending, ...state } = JSON.parse(row.state) as ConsentState & StoredChoices
        return { ...row, state, decision, pending }
      })
    },
    tokens: () => database.prepare('SELECT id, token, certificate FROM tokens').all() as TokenRow[],
    saveConsent: ({ id, state, decision, pending, text, statusIndex, changed }) =>
      upsert.run(id, JSON.stringify({ ...state, decision, pending }), text, statusIndex, changed),
    saveToken: (consent, { claims, token, certificate }) =>
      insert.run(claims.id, consent, token, certificate),
    epoch: () =>
      (database.prepare(selectEpoch).get() as EpochRow | undefined) ?? { epoch: 0, next: null, last: null },
    saveEpoch: ({ epoch, next, last }) => upsertEpoch.run(epoch, next, last),
    saveRestored: () => database.prepare('INSERT OR IGNORE INTO put_back (one) VALUES (1)').run(),
    atomically: (body) => {
      database.transaction(body)()
      pinCommits(database)
    },
  }
}
