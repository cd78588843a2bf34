import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { findInvitationLink } from '../src/find-link.ts'
import { buildFullLink, buildShortLink } from '../src/link.ts'
import { readLinkFromFile } from '../src/pictures/index.ts'

const ID = '12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN'
const RELAY = '12D3KooWHHzSeKaY8xuZVzkLbKFfvNgPPeKhFBGrMbNzbm5akpqu'
const PEERS = [
  `/ip4/192.0.2.1/tcp/41234/p2p/${ID}`,
  `/ip6/2001:db8::1/tcp/1/p2p/${ID}`,
  `/ip4/192.0.2.2/tcp/4001/p2p/${RELAY}/p2p-circuit/p2p/${ID}`,
]

const bytes = (minLength: number, maxLength = minLength) => fc.uint8Array({ minLength, maxLength })
const manifests = fc
  .tuple(bytes(15), bytes(50, 400), bytes(64))
  .map((parts) => parts.map((part) => Buffer.from(part).toString('base64url')).join('.'))
const accesses = fc.constantFrom(undefined, {}, { secret: 'ABCDEFGHIJKLMNOPQRSTUVWXYZ' })
const links = fc.oneof(
  fc.tuple(manifests, fc.subarray(PEERS), accesses).map((parts) => buildFullLink(...parts)),
  fc.tuple(bytes(32), fc.constantFrom(...PEERS), accesses).map((parts) => buildShortLink(...parts) as string),
)
const mails = fc
  .record({
    link: links,
    wrapper: fc.constantFrom(
      '@',
      '<@>',
      '`@`',
      '[@]',
      '(@)',
      '"@"',
      '“@”',
      '*@*',
      '@.',
      '[join](@)',
      '<URL:@>',
    ),
    before: fc.constantFrom('', 'Grüße! Join us:\n', 'Links begin with askee://join/, like this one: '),
    after: fc.constantFrom('', '\nThanks\nAda', ' and tell me', '\n\nQ&A on Monday?', ` --peer ${PEERS[0]}`),
    width: fc.integer({ min: 5, max: 200 }),
    quote: fc.constantFrom('', '> ', '>> ', '> > ', '| ', '\t'),
    newline: fc.constantFrom('\n', '\r\n', ' \r\n', ' ', '\u200b'),
  })
  .map(({ link, wrapper, before, after, width, quote, newline }) => {
    const text = before + wrapper.replace('@', link) + after
    const lines = text.match(new RegExp(`.{1,${width}}\n*`, 'g')) ?? []
    return { link, text: lines.map((line) => quote + line).join(newline) }
  })

describe('findInvitationLink', () => {
  it('DIS-4 recovers a link that was wrapped across lines, quoted, bracketed or surrounded by prose', async () => {
    await fc.assert(
      fc.property(mails, ({ link, text }) => void expect(findInvitationLink(text)).toBe(link)),
      { seed: 26, numRuns: 500 },
    )
  })

  it('DIS-4 reads a mangled link from a file in UTF-8, UTF-16 or Latin-1', async () => {
    const encodings = fc.constantFrom<BufferEncoding>('utf8', 'utf16le', 'latin1')
    await fc.assert(
      fc.property(mails, encodings, ({ link, text }, encoding) => {
        const saved = encoding === 'latin1' ? text.replace(/[“”\u200b]/g, ' ') : `\ufeff${text}`
        expect(readLinkFromFile(Buffer.from(saved, encoding))).toBe(link)
      }),
      { seed: 26, numRuns: 100 },
    )
  })

  it('DIS-4 reads a link whose ampersands are escaped, as in an SVG picture', () => {
    const link = buildFullLink(`a.b.${'c'.repeat(86)}`, PEERS)
    expect(findInvitationLink(`<a href="${link.replaceAll('&', '&amp;')}">join</a>`)).toBe(link)
  })

  it('DIS-4 returns an incomplete link unchanged, and undefined for text without a link', () => {
    expect(findInvitationLink('see <askee://join/1/AB\nCD')).toBe('askee://join/1/ABCD')
    expect(findInvitationLink('https://example.org/join')).toBeUndefined()
  })
})
