import { MAX_LINK_LENGTH } from '@askee/client'
import { expect, it } from 'vitest'
import { extractDomainIfUrl, truncateAroundLink } from '../src/invitation/pasted-text.ts'

const QUOTED = 'Ada wrote:\n> <askee://join/1/a.b\n> .c?peer=/ip4/192.0.2.1/tcp/1/p2p/x>\n> Thanks'

it('DIS-4 passes pasted text to the agent unchanged, including line breaks and quotation marks', () => {
  for (const text of [QUOTED, 'example.edu', 'https://example.edu/join', ''])
    expect(truncateAroundLink(extractDomainIfUrl(text))).toBe(text)
})

it('DIS-4 cuts a long message to the part around its link', () => {
  const text = truncateAroundLink(`${'before\n'.repeat(5000)}${QUOTED}${'\nafter'.repeat(5000)}`)
  expect(text).toContain(QUOTED)
  expect(text.length).toBeLessThanOrEqual(MAX_LINK_LENGTH)
})

it('DIS-4 extracts the domain from a pasted web address', () => {
  expect(extractDomainIfUrl('https://example.edu/')).toBe('example.edu')
})
