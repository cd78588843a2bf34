import { describe, expect, it } from 'vitest'
import type { WorkRequest } from '../src/index.ts'
import { listWordings } from '../src/life/text.ts'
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
    const conducts = [0, 3, 5].map((index) => {
      const { registry } = testRegistry(nodeIdentity.id)
      const { id } = registry.propose(requester.id, TEST_TERMS)
      const { text } = registry.review(id, {}, 'contained')
      const agreed = listWordings(text)[index]?.digest as string
      expect(registry.grant(id, agreed).claims?.textDigest).toBe(agreed)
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
