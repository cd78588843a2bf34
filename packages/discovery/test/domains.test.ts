import { AskeeError, systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { describe, expect, it } from 'vitest'
import { extractParticipationLines, mergeDomainLookupResults } from '../src/domains/findings.ts'
import { isDomainLike, parseDomainName, toUnicodeDomain } from '../src/domains/name.ts'
import { signParticipationLine, verifyParticipationLine } from '../src/domains/participation.ts'
import { captureError } from './support.ts'

const NOW = 1_800_000_000_000
const DAY = 86_400_000
const DOMAIN = 'uni.example'
const lab = createIdentity(systemRandom)
const other = createIdentity(systemRandom)
const PEER = `/ip4/9.9.9.9/tcp/4001/p2p/${other.id}`
const lines = {
  domain: DOMAIN,
  capabilities: ['requester'],
  announced: NOW,
  peers: [PEER],
  invitation: `askee://join/1/head.body.signature?peer=${PEER}`,
} as const
const line = signParticipationLine(lab, lines)
const read = (text: string, now = NOW) => captureError(() => verifyParticipationLine(text, DOMAIN, now)).code

describe('domain names', () => {
  it.each([
    ['Uni.Example.', 'uni.example', undefined],
    ['münchen.example', 'xn--mnchen-3ya.example', 'münchen.example'],
    ['日本語ab.example', 'xn--ab-5t7du0ck91h.example', '日本語ab.example'],
    // Entirely Cyrillic but resembles Latin, so it is shown in Punycode.
    ['аррӏе.example', 'xn--80ak6aa92e.example', 'аррӏе.example'],
  ])('DIS-2 normalizes to lowercase ASCII: %s', (text, ascii, own) => {
    expect([isDomainLike(text), parseDomainName(text), toUnicodeDomain(ascii)]).toEqual([true, ascii, own])
  })

  it.each(['pаypal.example', 'xn--pypal-4ve.example', 'ไทยa.example', 'аβ.example'])(
    'DIS-2 rejects a label that mixes scripts: %s',
    (text) => {
      const { code, text: message } = captureError(() => parseDomainName(text))
      expect([code, /xn--/.test(message)]).toEqual(['domain/look-alike', true])
    },
  )

  it.each([
    '10.0.0.1',
    '127.1',
    '0x7f.1',
    '[::1]',
    'localhost',
    'https://uni.example/lab',
    'a b.example',
    '',
  ])('DIS-2 rejects an invalid name: %s', (text) =>
    expect(captureError(() => parseDomainName(text)).code).toBe('domain/name'),
  )
})

describe('participation lines', () => {
  it('DIS-1 DIS-2 parses a signed line back to its fields', () => {
    expect(line).toMatch(
      /^v=1;consent=ready;domain=uni\.example;pubkey=12D3KooW\w+;can=requester;time=1800000000;/,
    )
    expect(verifyParticipationLine(line, DOMAIN, NOW)).toEqual({
      ...lines,
      node: lab.id,
      invitation: { link: lines.invitation, manifest: 'head.body.signature' },
    })
  })

  it('DIS-2 rejects a line with any character changed, removed or added', () => {
    const refused = ['domain/forged', 'domain/malformed', 'domain/other-domain', 'domain/version']
    for (let at = 0; at < line.length; at++) {
      // The last base64 character of a signature has unused bits.
      if (at === line.length - 1) continue
      const changed = `${line.slice(0, at)}${line[at] === 'a' ? 'b' : 'a'}${line.slice(at + 1)}`
      expect([at, refused.includes(read(changed))]).toEqual([at, true])
      expect([at, refused.includes(read(line.slice(0, at)))]).toEqual([at, true])
    }
    expect(read(`${line};join=ASKEE://JOIN/1/AAAA`)).toBe('domain/malformed')
  })

  it.each([
    [
      'for another domain',
      signParticipationLine(lab, { ...lines, domain: 'other.example' }),
      'domain/other-domain',
    ],
    [
      'more than a year ago',
      signParticipationLine(lab, { ...lines, announced: NOW - 367 * DAY }),
      'domain/stale',
    ],
    ['in the future', signParticipationLine(lab, { ...lines, announced: NOW + DAY }), 'domain/stale'],
    ['by another key', line.replace(lab.id, other.id), 'domain/forged'],
    ['by a later version', line.replace('v=1', 'v=2'), 'domain/version'],
    [
      'with an invitation that is none',
      signParticipationLine(lab, { ...lines, invitation: 'https://x' }),
      'domain/malformed',
    ],
    [
      'with five peers',
      signParticipationLine(lab, { ...lines, peers: Array(5).fill(PEER) }),
      'domain/malformed',
    ],
    ['at endless length', `${line}${'A'.repeat(20_000)}`, 'domain/too-large'],
  ])('DIS-2 rejects a line that was signed %s', (_, text, code) => {
    expect(read(text)).toBe(code)
  })
})

describe('merging DNS and website results', () => {
  const volunteer = { ...lines, capabilities: ['volunteer'], invitation: null } as const
  const mine = signParticipationLine(lab, volunteer)
  const theirs = signParticipationLine(other, volunteer)
  const found = (dns: readonly string[] | AskeeError, wellknown: readonly string[] | AskeeError) => {
    const { participants, problems } = mergeDomainLookupResults(DOMAIN, { dns, wellknown }, NOW)
    return [
      participants.map(({ node, confirmed, sources }) => [
        node === lab.id ? 'lab' : 'other',
        confirmed,
        ...sources,
      ]),
      problems.map(({ source, code }) => `${source} ${code}`),
    ]
  }

  it('DIS-2 confirms a node that only the website lists, but not one that only DNS lists', () => {
    expect(found([], [mine])).toEqual([[['lab', true, 'wellknown']], []])
    expect(found([mine], [])).toEqual([[['lab', false, 'dns']], []])
    expect(found([mine], [mine])).toEqual([[['lab', true, 'dns', 'wellknown']], []])
  })

  it('DIS-2 confirms only the nodes on both lists when DNS and the website list different nodes', () => {
    expect(found([mine], [theirs])).toEqual([
      [
        ['lab', false, 'dns'],
        ['other', false, 'wellknown'],
      ],
      ['dns domain/mismatch', 'wellknown domain/mismatch'],
    ])
    expect(found([mine], [theirs, mine])).toEqual([
      [
        ['lab', true, 'dns', 'wellknown'],
        ['other', false, 'wellknown'],
      ],
      ['wellknown domain/mismatch'],
    ])
  })

  it('DIS-2 reports rejected lines and still uses the valid ones', () => {
    const slow = new AskeeError('domain/too-slow', 'no answer')
    expect(found(slow, [mine, mine.replace(lab.id, other.id)])).toEqual([
      [['lab', true, 'wellknown']],
      ['dns domain/too-slow', 'wellknown domain/forged'],
    ])
  })

  it('DIS-3 returns no participants for a domain that opted out', () => {
    expect(found([mine], [theirs, 'v=1;consent=none'])).toEqual([[], ['wellknown domain/opted-out']])
    expect(found(['v=1;consent=none'], [mine])).toEqual([[], ['dns domain/opted-out']])
  })

  it('DIS-2 uses the most recently signed line of a node', () => {
    const old = signParticipationLine(lab, { ...lines, announced: NOW - DAY })
    for (const lines of [
      [old, mine],
      [mine, old],
    ]) {
      const { participants } = mergeDomainLookupResults(DOMAIN, { dns: [], wellknown: lines }, NOW)
      expect(participants).toMatchObject([{ announced: NOW, invitation: null }])
    }
  })

  it('DIS-2 treats a non-empty well-known file without participation lines as malformed', () => {
    expect(extractParticipationLines(`# our computers\r\n${mine}\r\n\r\n${theirs}\n`)).toEqual([mine, theirs])
    expect(extractParticipationLines('\n')).toEqual([])
    expect(captureError(() => extractParticipationLines('<!doctype html>')).code).toBe('domain/malformed')
  })
})
