import type { DomainLookupResultView } from '@askee/client'
import { describe, expect, it } from 'vitest'
import { formatZoneFileLine } from '../src/commands/project/announce.ts'
import { formatDiscoveredDomain, formatDiscoveryProblems } from '../src/commands/volunteer/discover.ts'
import { withLocalQuotes } from './quotes.ts'

const asks = { name: 'Reef Atlas', purpose: 'count corals', kinds: ['data-processing' as const], expires: 0 }
const participant: DomainLookupResultView['participants'][number] = {
  node: '12D3KooW',
  confirmed: true,
  sources: ['wellknown'],
  capabilities: ['requester'],
  announced: 0,
  peers: [],
  invitation: { link: 'askee://join/1/x?peer=y', asks },
}
const found = (...participants: DomainLookupResultView['participants']): string =>
  formatDiscoveredDomain({ domain: 'uni.example', written: null, participants, problems: [] }).join('\n')

describe('the output of askee discover and askee announce', () => {
  it('DIS-1 splits a long TXT record into strings of at most 255 characters', () => {
    const value = 'v=1;'.padEnd(600, 'abc')
    const line = formatZoneFileLine({ name: '_askee.uni.example', value })
    const strings = [...line.matchAll(/"([^"]*)"/g)].map(([, text]) => text ?? '')
    expect(line).toMatch(/^_askee\.uni\.example\. 3600 IN TXT "v=1;/)
    expect([strings.join(''), strings.map((text) => text.length)]).toEqual([value, [255, 255, 90]])
  })

  it('DIS-2 shows whether the domain’s website confirms each node, and the command to join it', () => {
    expect(found(participant)).toMatch(
      /Confirmed: the website.*\n.*"Reef Atlas" and asks.*count corals\n.*askee join uni\.example$/,
    )
    expect(found({ ...participant, confirmed: false })).toContain('NOT CONFIRMED')
    // With two invitations, the domain is ambiguous, so the link is shown.
    expect(found(participant, participant)).toContain(withLocalQuotes("askee join 'askee://join/1/x?peer=y'"))
    expect(found()).toBe('uni.example names no computer that takes part in Askee.')
  })

  it('DIS-2 does not deny that a domain takes part if a lookup failed', () => {
    const headline = (...problems: DomainLookupResultView['problems']) =>
      formatDiscoveredDomain({ domain: 'uni.example', written: null, participants: [], problems })[0]
    const dns = { source: 'dns', code: 'domain/unreachable', text: '' } as const
    const portal = { source: 'wellknown', code: 'domain/certificate', text: '' } as const
    expect(headline(dns, portal)).toMatch(/^Askee could not look up uni\.example, so it is unknown/)
    expect(headline(portal)).toMatch(/^Askee could not look up uni\.example completely/)
    expect(headline({ ...dns, code: 'domain/opted-out' })).toContain('names no computer')
  })

  it('DIS-2 escapes line breaks in text that a domain publishes', () => {
    const name = 'Lab\n\nConfirmed\u001b[2J'
    const text = found({ ...participant, invitation: { link: 'l', asks: { ...asks, name } } })
    expect(text).toContain('"Lab\\u{a}\\u{a}Confirmed\\u{1b}[2J"')
    expect(
      formatDiscoveryProblems({ problems: [{ source: 'dns', code: 'domain/forged', text: 'a\nb' }] }),
    ).toEqual(['DNS: domain/forged: a\\u{a}b'])
  })
})
