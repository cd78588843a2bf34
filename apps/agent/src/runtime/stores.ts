import { type AuditLog, createAuditLog } from '@askee/audit'
import {
  type ConsentInventory,
  type ConsentRegistry,
  createConsentInventory,
  createConsentRegistry,
  createRevocationStore,
  type RevocationStore,
} from '@askee/consent'
import { type BlockStore, errorText } from '@askee/core'
import {
  AUDIT_MIGRATIONS,
  CONSENT_MIGRATIONS,
  closeWhenSynced,
  createBlockStore,
  createVault,
  type Database,
  openDatabase,
  type ReservableBlockStore,
  type Vault,
  whenSynced,
} from '@askee/store'
import type { AgentContext, FaultInjectionWrappers } from './context.ts'

/** The storage that several features share: the audit log, the consents and the block stores. */
export interface AgentStores {
  readonly auditDatabase: Database
  readonly vault: Vault
  readonly audit: AuditLog
  readonly consentsDatabase: Database
  readonly consents: ConsentRegistry
  readonly revocations: RevocationStore
  readonly holdings: ConsentInventory
  readonly blocks: ReservableBlockStore
  /** Large results of this node's own campaigns, which are never evicted. The requester reserves their space in `blocks`. */
  readonly results: BlockStore
}

/** @throws AskeeError `store/*`, `audit/*` */
export async function openStores(
  base: AgentContext,
  decorators?: FaultInjectionWrappers,
): Promise<AgentStores> {
  const { clock, random, timers, logger, paths, opened, secrets, init } = base
  const { sealing, subjectKey, vaultKey } = secrets
  const auditDatabase = openDatabase(paths.audit, AUDIT_MIGRATIONS, sealing)
  opened.push({ close: () => closeWhenSynced(auditDatabase) })
  decorators?.auditDatabase?.(auditDatabase)
  const { wrapping, isOutdated } = vaultKey
  const vault = await createVault({ database: auditDatabase, deviceKey: wrapping, clock, random, timers })
  if (isOutdated()) await vault.rotate()
  const audit = createAuditLog({ database: auditDatabase, vault, clock, random }, { subjectKey })
  const consentsDatabase = openDatabase(paths.consents, CONSENT_MIGRATIONS, sealing)
  opened.push({ close: () => closeWhenSynced(consentsDatabase) })
  const consents = createConsentRegistry(
    { database: consentsDatabase, clock, random, logger, volunteer: secrets.owner, audit },
    { subject: secrets.node.id },
  )
  const onDamaged = (error: unknown) =>
    logger.warn({ error: errorText(error) }, 'a file of the block store was damaged')
  const openBlocks = (directory: string, maxBytes: number): Promise<ReservableBlockStore> =>
    createBlockStore(
      { clock },
      {
        directory,
        maxBytes,
        sealing: { key: sealing.key, random },
        onDamaged,
        whenRecorded: () => whenSynced(consentsDatabase),
      },
    )
  return {
    auditDatabase,
    vault,
    audit,
    consentsDatabase,
    consents,
    revocations: createRevocationStore({ database: consentsDatabase, clock }),
    holdings: createConsentInventory(consentsDatabase),
    blocks: await openBlocks(paths.blocks, init.storageBytes),
    results: await openBlocks(paths.results, Number.POSITIVE_INFINITY),
  }
}
