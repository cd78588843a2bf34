import type { NodeId } from '@askee/core'
import { CONSENT_MIGRATIONS, migrateDatabase } from '@askee/store'
import { describe, expect, it } from 'vitest'
import type { ConsentClause, ConsentTerms } from '../src/index.ts'
import { TEST_TERMS, testRegistry } from '../src/testing/index.ts'
import { nodeIdentity, thrownErrorCode } from './support.ts'

const REQUESTER = '12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN' as NodeId
const { permissions } = TEST_TERMS
const TERMS: ConsentTerms = {
  ...TEST_TERMS,
  permissions: { ...permissions, resources: { ...permissions.resources, cpuPercentMax: 100 } },
}

const REPORTS: ConsentClause[] = ['reliability-reports']
const SAVED_TASKS: ConsentClause[] = [...REPORTS, 'saved-states', 'shared-data']
const NOTICES: ConsentClause[] = [...SAVED_TASKS, 'zone-notices']
const IN_TAB: ConsentClause[] = [...NOTICES, 'program']
const RECOVERY: ConsentClause[] = [...IN_TAB, 'recovery-fragments']
const ALL: ConsentClause[] = [...RECOVERY, 'job-records']

// The code of each release computed these digests for `TERMS`.
const untold = '62d26c617c02091701283e08e1916e6517978bb7c001b7f6bf006a5ee7525b53'
const withoutNotices = '7905b73bf4d28b7e352b1e0afef799928a1e10e822df320b8d56e6ad83567794'
const withoutRecovery = '6b0f0404245443256dd3337a6d5a1ed69f559d8f0072662280f5ebf9c1b0e3c8'
const OF_0_5 = { untold, withoutNotices, withoutRecovery }
/** Stands for a digest of 0.6.0, which stored what each one allows. */
const withRecords = '6'.repeat(64)

/** The hash that a release put into the token, the digests that it stored beside it, and what its text allowed. */
const RELEASES: [string, string, object, ConsentClause[]][] = [
  ['a6873c7', 'd3a4a1070e47f092b43f068576fc5eef32ffbb6b2e609890d8387c4aa467cbe4', {}, []],
  ['e031970', '580c3f23549d559d29eea959b8f8edbcc36be11846ee1beabe706e7a0ad754bf', { untold }, REPORTS],
  ['5ffb351b', '1b4e19b14fad38db8c3c82e888e9aee3068038bca7a44fea3bb5e45a73cdc0d9', { untold }, SAVED_TASKS],
  ['0.2.0', withoutNotices, { untold }, SAVED_TASKS],
  [
    '0.3.0 and 0.4.0',
    'f990ce7550b08ebb3143a321d9dc0c710630331b08b2fadcebcabe228b1aa84d',
    { untold, withoutNotices },
    NOTICES,
  ],
  ['0.5.0', '3f8d5ef0f02df2683f118e759b44890460cc22e550eb8cf3e737f2f7734781ce', OF_0_5, RECOVERY],
  ['0.5.0 for the hash of 0.4.0', withoutRecovery, OF_0_5, NOTICES],
  ['0.5.0 for the hash of 0.2.0', withoutNotices, OF_0_5, SAVED_TASKS],
  ['0.5.0 for the hash of a6873c7', untold, OF_0_5, []],
  ['0.6.0', withRecords, { clauses: { [withRecords]: ALL, [untold]: [] } }, ALL],
  [
    '0.6.0 for the hash of 0.4.0',
    withoutRecovery,
    { clauses: { [withRecords]: ALL, [withoutRecovery]: NOTICES } },
    NOTICES,
  ],
]

function review(containment: 'contained' | 'browser' = 'contained') {
  const parts = testRegistry(nodeIdentity.id)
  const { id } = parts.registry.propose(REQUESTER, TERMS)
  return { ...parts, ...parts.registry.review(id, {}, containment, 'held') }
}

/** Rewrites the stored consent as a release would have left it, and opens that with today's code. */
function upgrade(
  { database, volunteer }: ReturnType<typeof review>,
  field: 'shown' | 'given',
  fields: object,
) {
  const update = database.prepare('UPDATE lives SET state = json_patch(state, ?)')
  for (const patch of [{ clauses: null }, fields]) update.run(JSON.stringify({ [field]: patch }))
  database.pragma('user_version = 4')
  migrateDatabase(database, 'consents', CONSENT_MIGRATIONS.slice(0, 5))
  return testRegistry(nodeIdentity.id, { database, volunteer }).registry
}

describe.each(RELEASES)('the wording of %s', (_, textDigest, stored, allowed) => {
  it('CON-3 STO-2 allows only what it named in a consent that the release granted and renewed', () => {
    const reviewed = review()
    const { id } = reviewed.registry.grant(reviewed.id, reviewed.textDigest)
    reviewed.registry.renew(id)
    const registry = upgrade(reviewed, 'given', { textDigest, ...stored })
    expect(new Set(registry.limitsOf(id)?.clauses)).toEqual(new Set(allowed))
  })

  it('CON-3 STO-2 allows the same if the release showed it, and the user agrees after the upgrade', () => {
    const reviewed = review()
    const { clauses } = upgrade(reviewed, 'shown', { textDigest, ...stored }).grant(reviewed.id, textDigest)
    expect(new Set(clauses)).toEqual(new Set(allowed))
  })

  it('CON-2 does not grant today’s text', () => {
    const { registry, id } = review()
    expect(thrownErrorCode(() => registry.grant(id, textDigest))).toBe('consent/text')
  })
})

it.each([
  ['contained', ALL],
  ['browser', IN_TAB],
] as const)('CON-3 today’s text for the sandbox %s allows what it names', (containment, allowed) => {
  const { registry, id, textDigest } = review(containment)
  expect(new Set(registry.grant(id, textDigest).clauses)).toEqual(new Set(allowed))
})
