import { describe, expect, it } from 'vitest'
import type { WorkRequest } from '../src/index.ts'
import { TEST_TERMS, testRegistry } from '../src/testing/index.ts'
import { nodeIdentity, requester } from './support.ts'

const question: WorkRequest = {
  requester: requester.id,
  kind: 'scientific-compute',
  purpose: 'tests',
  memoryBytes: 1,
  durationMs: 1,
  requesterReputation: 0,
}

describe('a requester’s reports on a volunteer’s reliability', () => {
  it('CON-1 CON-3 are allowed only if the owner agreed to a text that mentions them', () => {
    const conducts = [['reliability-reports', 'zone-notices'], ['reliability-reports'], []].map((clauses) => {
      const { registry: first, database, volunteer } = testRegistry(nodeIdentity.id)
      const { id } = first.propose(requester.id, TEST_TERMS)
      first.grant(id, first.review(id, {}, 'contained').textDigest)
      const patch = JSON.stringify({ given: { clauses } })
      database.prepare('UPDATE lives SET state = json_patch(state, ?)').run(patch)
      const { registry } = testRegistry(nodeIdentity.id, { database, volunteer })
      const granted = registry.covering(question)?.conduct
      registry.renew(id)
      expect(registry.covering(question)?.conduct).toBe(granted)
      return [granted, registry.covering(question)?.allowsNotices]
    })
    expect(conducts).toEqual([
      ['told', true],
      ['told', false],
      ['kept', false],
    ])
  })
})
