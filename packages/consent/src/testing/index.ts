/** Test helpers for other packages: an in-memory registry, and grants without user interaction. */
import { type Clock, type NodeId, type Random, silentLogger, systemClock, systemRandom } from '@askee/core'
import { createIdentity, type Identity } from '@askee/keys'
import { CONSENT_MIGRATIONS, type Database, openDatabase } from '@askee/store'
import type { ConsentEntry, ConsentRegistry } from '../life/registry.ts'
import { createTableAuditSink } from '../life/table-audit-sink.ts'
import { createConsentRegistry } from '../life/volunteer-registry.ts'
import type { ConsentTerms } from '../terms.ts'

export { deriveNarrowerToken } from './derive.ts'

export interface TestRegistry {
  readonly registry: ConsentRegistry
  readonly volunteer: Identity
  readonly database: Database
}

/** Creates a registry with an in-memory database and a new owner key. */
export function testRegistry(
  subject: NodeId,
  given: { clock?: Clock; random?: Random; volunteer?: Identity; database?: Database } = {},
): TestRegistry {
  const { clock = systemClock, random = systemRandom } = given
  const volunteer = given.volunteer ?? createIdentity(random)
  const database = given.database ?? openDatabase(':memory:', CONSENT_MIGRATIONS)
  const audit = createTableAuditSink(database)
  const registry = createConsentRegistry(
    { database, clock, random, logger: silentLogger, volunteer, audit },
    { subject },
  )
  return { registry, volunteer, database }
}

/** Terms for an hour of scientific computation on non-personal data. */
export const TEST_TERMS: ConsentTerms = {
  permissions: {
    resources: { cpuPercentMax: 50, ramMbMax: 256, storageGbMax: 1, bandwidthMbpsMax: 10 },
    tasks: { kinds: ['scientific-compute'], minReputation: 0, maxDurationHours: 1 },
    monitoring: { userActivityYield: true, resourceMonitoring: true, auditLogging: true },
  },
  purposes: ['tests'],
  data: ['task', 'machine'],
  lifetime: 3_600_000,
  maxRenewals: 3,
}

/** Proposes, reviews and grants a consent. */
export function grantForTest(
  registry: ConsentRegistry,
  requester: NodeId,
  terms: Partial<ConsentTerms> = {},
): ConsentEntry & { readonly token: string } {
  const { id } = registry.propose(requester, { ...TEST_TERMS, ...terms })
  const { textDigest } = registry.review(id, {}, 'contained')
  const entry = registry.grant(id, textDigest)
  return { ...entry, token: entry.token as string }
}
