import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  type AuditEvent,
  type Clock,
  systemClock,
  systemRandom,
  systemTimers,
  type Timers,
} from '@askee/core'
import {
  AUDIT_MIGRATIONS,
  closeWhenSynced,
  createVault,
  type Database,
  openDatabase,
  type Vault,
} from '@askee/store'
import {
  type AuditLog,
  createAuditLog,
  createRetentionService,
  parseProfile,
  type RetentionService,
} from '../../src/index.ts'

export interface LogFixture {
  readonly log: AuditLog
  readonly database: Database
  readonly vault: Vault
  readonly retention: RetentionService
  readonly timers: Timers
}

export const SUBJECT_KEY = new Uint8Array(32).fill(7)

/** Opens test logs in a temporary folder. */
export class TestLogFolder {
  readonly directory = mkdtempSync(join(tmpdir(), 'askee-audit-'))
  readonly #open: Database[] = []

  async open(name = 'audit', clock: Clock = systemClock): Promise<LogFixture> {
    const database = openDatabase(join(this.directory, `${name}.db`), AUDIT_MIGRATIONS)
    this.#open.push(database)
    const parts = { database, clock, random: systemRandom }
    const vault = await createVault({ ...parts, deviceKey: PLAIN, timers: systemTimers })
    const log = createAuditLog({ ...parts, vault }, { subjectKey: SUBJECT_KEY })
    const fixture = { log, database, vault, timers: systemTimers }
    // Run the retention clock a millisecond ahead, so that a zero-day rule expires events written just now.
    const later: Clock = { now: () => clock.now() + 1, monotonic: () => clock.monotonic() }
    return {
      ...fixture,
      retention: createRetentionService({ ...fixture, clock: later }, { subjectKey: SUBJECT_KEY }),
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#open.splice(0).map(closeWhenSynced))
    rmSync(this.directory, { recursive: true, force: true })
  }
}

/** A device key that does not encrypt. Real device keys are tested in `@askee/keys`. */
const PLAIN = { wrap: async (secret: Uint8Array) => secret, unwrap: async (wrapped: Uint8Array) => wrapped }

/** A compliance profile under which every event, except those about the log itself, expires immediately. */
export const PURGE_ALL_PROFILE = parseProfile({
  id: 'old',
  title: 'Nothing is kept',
  retention: [
    {
      name: 'own',
      actions: ['audit.*', 'erasure.*'],
      regions: 'all',
      leastDays: 0,
      mostDays: null,
      source: 'x',
    },
    { name: 'all', actions: ['*'], regions: 'all', leastDays: 0, mostDays: 0, source: 'x' },
  ],
  evidence: [],
  erasure: null,
})

export function createSampleEvent(number: number, subject = 'consent-1'): AuditEvent {
  return {
    action: 'consent.used',
    subject,
    outcome: 'done',
    content: { number, text: 'folding of proteins' },
  }
}

/** Runs SQL as an attacker with the disk and keys would, after dropping the append-only triggers. */
export function tamperWithDatabase(database: Database, sql: string): void {
  const triggers = database.prepare("SELECT name FROM sqlite_master WHERE type = 'trigger'").pluck().all()
  for (const name of triggers) database.exec(`DROP TRIGGER ${name}`)
  database.exec(sql)
}
