import { join } from 'node:path'
import { systemClock, systemRandom, systemTimers } from '@askee/core'
import { identityFromSeed } from '@askee/keys'
import { AUDIT_MIGRATIONS, createVault, openDatabase } from '@askee/store'
import {
  createAuditLog,
  signCheckpoint,
  type VerificationReport,
  verifyLog,
} from '../../../../packages/audit/src/index.ts'
import { openTestStore } from '../../../../packages/store/test/support/whole-store.ts'

const IDENTITY = identityFromSeed(new Uint8Array(32).fill(5))
const SUBJECT_KEY = new Uint8Array(32).fill(6)

/** Opens the store and the audit log as an agent does: encrypted, with rollback protection. */
export async function openStoreAndLog(directory: string, device: string) {
  const store = await openTestStore(directory, device)
  const parts = { clock: systemClock, random: systemRandom }
  const database = openDatabase(join(directory, 'acts.db'), AUDIT_MIGRATIONS, store.sealing)
  const vault = await createVault({ ...parts, database, deviceKey: store.deviceKey, timers: systemTimers })
  const log = createAuditLog({ ...parts, database, vault }, { subjectKey: SUBJECT_KEY })
  return {
    store,
    log,
    /** Signs a checkpoint of the log as it is now. A witness would store such a checkpoint. */
    note: () => signCheckpoint(IDENTITY, { size: log.size(), root: log.root(), extensions: [] }),
    verify: (known: readonly string[]): Promise<VerificationReport> =>
      verifyLog({ database, vault, origin: IDENTITY.id, timers: systemTimers }, known),
    rotate: () => Promise.all([vault.rotate(), store.vault.rotate()]),
    close(): void {
      vault.close()
      database.close()
      store.close()
    },
  }
}
