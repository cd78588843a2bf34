import {
  type AuditExporter,
  type AuditLog,
  createAuditExporter,
  createRetentionService,
  type RetentionService,
} from '@askee/audit'
import { errorText, type Mesh, type NodeId, type Timers } from '@askee/core'
import { storeAuditLogName } from '@askee/recovery/node'
import { closeWhenSynced, type Database, openDatabase, type Vault, WITNESS_MIGRATIONS } from '@askee/store'
import type { AgentContext } from '../../runtime/context.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import { type AuditMonitor, createAuditMonitor } from './monitor.ts'

/** The audit log with its witnesses, exports and retention. */
export interface AuditService {
  readonly log: AuditLog
  readonly database: Database
  readonly vault: Vault
  readonly watch: AuditMonitor
  readonly exporter: AuditExporter
  readonly retention: RetentionService
  readonly timers: Timers
}

/** Opens the witness database and completes any interrupted purge. @throws AskeeError `store/*`, `audit/*` */
export async function openAuditService(
  base: AgentContext,
  stores: AgentStores,
  mesh: Mesh,
  isVolunteer: (peer: NodeId) => boolean,
): Promise<AuditService> {
  const { paths, opened, secrets, clock, timers, random, logger } = base
  const { audit: log, auditDatabase: database, consentsDatabase, consents, vault } = stores
  const { node: identity, owner, sealing, subjectKey } = secrets
  const witnessDatabase = openDatabase(paths.witness, WITNESS_MIGRATIONS, sealing)
  opened.push({ close: () => closeWhenSynced(witnessDatabase) })
  const ports = { clock, timers, random, logger }
  const databases = { database, witnessDatabase, consentsDatabase }
  const onLog = (name: string): void => storeAuditLogName(base, name)
  const watch = await createAuditMonitor({
    ...ports,
    ...databases,
    log,
    consents,
    identity,
    owner,
    mesh,
    isVolunteer,
    onLog,
  })
  // An event stays in the log after the owner has acknowledged the notice.
  for (const { file, outcome, at } of secrets.damage.list()) {
    if (outcome === 'changes-lost')
      await log.append({
        action: 'state.damaged',
        subject: 'system',
        outcome: 'failed',
        content: { file, found: at },
      })
  }
  const { checkpointing } = watch
  const exporter = createAuditExporter({ log, database, checkpointing, identity, clock, timers, logger })
  const retention = createRetentionService({ log, database, vault, clock, timers }, { subjectKey })
  // Complete a purge that was logged but interrupted by a crash.
  await retention
    .resume()
    .catch((error: unknown) => logger.error({ error: errorText(error) }, 'a removal could not be finished'))
  return { log, database, vault, watch, exporter, retention, timers }
}
