import type { Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import type { SignedConsent } from '../token/grant.ts'
import type { ConsentState } from './state.ts'

export interface ConsentRow {
  readonly id: string
  readonly state: ConsentState
  /** The signed manifest. */
  readonly manifest: string
  readonly statusIndex: number | null
  readonly changed: Timestamp
}

export interface TokenRow {
  readonly id: string
  readonly token: string
  readonly certificate: string
}

export interface EpochRow {
  readonly epoch: number
  /** The revocation certificate that was signed in advance for the next epoch increase. */
  readonly certificate: string | null
  /** The revocation certificate of the last epoch increase. */
  readonly told: string | null
}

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
  /** Runs `body` in one transaction. */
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
  return {
    consents: () =>
      database
        .prepare(
          'SELECT id, state, manifest, status_index AS statusIndex, changed FROM lives ORDER BY changed, id',
        )
        .all()
        .map((row) => {
          const stored = row as Omit<ConsentRow, 'state'> & { state: string }
          return { ...stored, state: JSON.parse(stored.state) as ConsentState }
        }),
    tokens: () => database.prepare('SELECT id, token, certificate FROM tokens').all() as TokenRow[],
    saveConsent: ({ id, state, manifest, statusIndex, changed }) => {
      upsert.run(id, JSON.stringify(state), manifest, statusIndex, changed)
    },
    saveToken: (consent, { claims, token, certificate }) => {
      insert.run(claims.id, consent, token, certificate)
    },
    epoch: () =>
      (database.prepare('SELECT epoch, certificate, told FROM own_epoch').get() as EpochRow | undefined) ?? {
        epoch: 0,
        certificate: null,
        told: null,
      },
    saveEpoch: ({ epoch, certificate, told }) => {
      upsertEpoch.run(epoch, certificate, told)
    },
    saveRestored: () => {
      database.prepare('INSERT OR IGNORE INTO put_back (one) VALUES (1)').run()
    },
    atomically: (body) => database.transaction(body)(),
  }
}
