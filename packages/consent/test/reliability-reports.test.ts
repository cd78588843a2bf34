import { describe, expect, it } from 'vitest'
import { digestOfConsentText, type WorkRequest } from '../src/index.ts'
import { toOldestConsentText } from '../src/life/earlier-text.ts'
import { allowsReliabilityReports } from '../src/life/machine.ts'
import { digestWithoutNotices, digestWithoutReliabilityReports } from '../src/life/text.ts'
import { TEST_TERMS, testRegistry } from '../src/testing/index.ts'
import { nodeIdentity, requester, thrownErrorCode } from './support.ts'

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
    const conducts = [digestOfConsentText, digestWithoutNotices, digestWithoutReliabilityReports].map(
      (digestOf) => {
        const { registry } = testRegistry(nodeIdentity.id)
        const { id } = registry.propose(requester.id, TEST_TERMS)
        const { text } = registry.review(id, {}, 'contained')
        const agreed = digestOf(text)
        expect(registry.grant(id, agreed).claims?.textDigest).toBe(agreed)
        const granted = registry.covering(question)?.conduct
        registry.renew(id)
        expect(registry.covering(question)?.conduct).toBe(granted)
        return [granted, registry.covering(question)?.allowsNotices]
      },
    )
    expect(conducts).toEqual([
      ['told', true],
      ['told', false],
      ['kept', false],
    ])
  })

  it('CON-3 are not allowed under a consent granted before the consent text mentioned them', () => {
    const { registry } = testRegistry(nodeIdentity.id)
    const { id } = registry.propose(requester.id, TEST_TERMS)
    const { text, textDigest: shown } = registry.review(id, {}, 'contained')
    const details = digestOfConsentText(toOldestConsentText(text).split('\n\n')[1] as string)
    expect(thrownErrorCode(() => registry.grant(id, details))).toBe('consent/text')
    const given = { terms: TEST_TERMS, textDigest: shown, manifest: shown, tokens: [id], expires: 1 }
    expect(allowsReliabilityReports({ phase: 'granted', given })).toBe(false)
  })
})
