import { describe, expect, it } from 'vitest'
import { type ConsentQuestion, textDigest } from '../src/index.ts'
import { earlierText } from '../src/life/earlier-text.ts'
import { isTold } from '../src/life/machine.ts'
import { untoldDigest } from '../src/life/text.ts'
import { TEST_TERMS, testRegistry } from '../src/testing/index.ts'
import { codeOf, node, requester } from './support.ts'

const question: ConsentQuestion = {
  requester: requester.id,
  kind: 'scientific-compute',
  purpose: 'tests',
  memoryBytes: 1,
  durationMs: 1,
  requesterReputation: 0,
}

describe('what others are told of a node', () => {
  it('CON-1 CON-3 is how reliable it is only where its owner agreed to a text that says so', () => {
    const conducts = [textDigest, untoldDigest].map((digestOf) => {
      const { registry } = testRegistry(node.id)
      const { id } = registry.propose(requester.id, TEST_TERMS)
      const { text } = registry.review(id, {}, 'contained')
      const agreed = digestOf(text)
      expect(registry.grant(id, agreed).claims?.textDigest).toBe(agreed)
      const granted = registry.covering(question)?.conduct
      registry.renew(id)
      expect(registry.covering(question)?.conduct).toBe(granted)
      return granted
    })
    expect(conducts).toEqual(['told', 'kept'])
  })

  it('CON-3 is nothing under consents that were given before any text said so, and no other text is agreed to', () => {
    const { registry } = testRegistry(node.id)
    const { id } = registry.propose(requester.id, TEST_TERMS)
    const { text, textDigest: shown } = registry.review(id, {}, 'contained')
    const details = textDigest(earlierText(text).split('\n\n')[1] as string)
    expect(codeOf(() => registry.grant(id, details))).toBe('consent/text')
    const given = { terms: TEST_TERMS, textDigest: shown, manifest: shown, tokens: [id], expires: 1 }
    expect(isTold({ phase: 'granted', given })).toBe(false)
  })
})
