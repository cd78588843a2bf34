import { digestOf, digestToBytes, utf8 } from '@askee/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { getAddressScope, sortByAddressScope, sortForCode, sortForLink } from '../src/addresses.ts'
import { buildFullLink, buildShortLink, parseInvitationLink } from '../src/link.ts'
import { captureError } from './support.ts'

const ID = '12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN'
const RELAY = '12D3KooWHHzSeKaY8xuZVzkLbKFfvNgPPeKhFBGrMbNzbm5akpqu'
const PEER = `/ip4/9.9.9.9/tcp/41234/p2p/${ID}`
const MANIFEST = 'eyJhbGciOiJFZERTQSJ9.eyJ2ZXIiOjF9.c2lnbmF0dXJl'
const SECRET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'
const DIGEST = digestToBytes(digestOf(utf8(MANIFEST)))

describe('invitation links', () => {
  it('DIS-4 round-trips the manifest and bootstrap peers, ignoring white space', () => {
    const dns = `/dns4/node.example/tcp/443/tls/ws/p2p/${ID}`
    const link = buildFullLink(MANIFEST, [PEER, dns])
    expect(link).toBe(`askee://join/1/${MANIFEST}?peer=${PEER}&peer=${dns}`)
    const opened = { form: 'whole', manifest: MANIFEST, peers: [PEER, dns] }
    expect(parseInvitationLink(link)).toEqual(opened)
    expect(parseInvitationLink(`\ufeff  ${link.slice(0, 60)}\r\n ${link.slice(60)}\n`)).toEqual(opened)
    expect(parseInvitationLink(`${link}&peer=nonsense&peer=/ip4/9.9.9.9/tcp/1`)).toEqual(opened)
  })

  it.each([{ secret: SECRET }, {}])(
    'CMP-16 round-trips both links of a restricted project, as version 2 (%j)',
    (access) => {
      const [link, code = ''] = [
        buildFullLink(MANIFEST, [PEER], access),
        buildShortLink(DIGEST, PEER, access),
      ]
      expect([link, code].map((one) => one.split('/')[3])).toEqual(['2', '2'])
      expect(parseInvitationLink(link)).toEqual({
        form: 'whole',
        manifest: MANIFEST,
        peers: [PEER],
        ...access,
      })
      expect(parseInvitationLink(code.toLowerCase())).toEqual({
        form: 'short',
        digest: DIGEST.subarray(0, 16),
        peer: PEER,
        ...access,
      })
    },
  )

  it('DIS-4 round-trips a direct or relay address through a short link of at most 200 characters', () => {
    for (const peer of [PEER, `/ip4/9.9.9.9/tcp/4001/p2p/${RELAY}/p2p-circuit/p2p/${ID}`]) {
      const code = buildShortLink(DIGEST, peer) as string
      expect(code).toMatch(/^[A-Z0-9:/]{100,200}$/)
      expect(parseInvitationLink(code)).toEqual({ form: 'short', digest: DIGEST.subarray(0, 16), peer })
      expect(parseInvitationLink(code.toLowerCase())).toEqual(parseInvitationLink(code))
    }
    expect(
      buildShortLink(DIGEST, `/dns4/${'a'.repeat(60)}.${'b'.repeat(60)}.example/tcp/1/p2p/${ID}`),
    ).toBeUndefined()
  })

  it('DIS-4 gives each kind of invalid link its own error code', () => {
    const code = buildShortLink(DIGEST, PEER) as string
    const wrong: readonly [string, string][] = [
      ['https://example.org/join', 'invitation/not-askee'],
      ['WIFI:S:home;T:WPA;P:secret;;', 'invitation/not-askee'],
      ['askee://list', 'invitation/not-askee'],
      ['', 'invitation/not-askee'],
      ['askee://join/3/ABCDEF', 'invitation/version'],
      ['askee://join/2/ABCDEF', 'invitation/damaged'],
      ['askee://join/', 'invitation/damaged'],
      ['askee://join/1/', 'invitation/damaged'],
      [code.slice(0, 60), 'invitation/damaged'],
      [code.replace(/.$/, '!'), 'invitation/damaged'],
      ['a'.repeat(20_000), 'invitation/damaged'],
    ]
    expect(wrong.map(([text]) => captureError(() => parseInvitationLink(text)).code)).toEqual(
      wrong.map(([, code]) => code),
    )
  })

  it('DIS-4 throws only invitation errors for arbitrary input', async () => {
    const text = fc.oneof(
      // Arbitrary code points. fast-check's `binary` unit takes a second to build.
      fc.string({ unit: fc.nat(0x10ffff).map((point) => String.fromCodePoint(point)) }),
      fc
        .tuple(
          fc.constantFrom(
            'askee://join/1/',
            'ASKEE://JOIN/',
            `askee://join/2/${SECRET}/`,
            'askee://join/1/a.b.c?',
          ),
          fc.string(),
        )
        .map((t) => t.join('')),
      fc.uint8Array().map((bytes) => `askee://join/1/${Buffer.from(bytes).toString('hex')}`),
    )
    await fc.assert(
      fc.property(text, (one) => {
        expect(captureError(() => parseInvitationLink(one)).code).toMatch(
          /^(nothing|invitation\/(not-askee|damaged|version))$/,
        )
      }),
      { seed: 4, numRuns: 1000 },
    )
  })

  it("DIS-4 keeps the mesh's order of private addresses, although a later one is shorter", () => {
    const all = ['192.168.178.20', '10.8.0.2', '172.17.0.1'].map((ip) => `/ip4/${ip}/tcp/1/p2p/${ID}`)
    expect([sortForCode(all), sortForLink(all)]).toEqual([all, all])
  })

  it('DIS-4 puts an announced DNS name into a code, unless the name is local', () => {
    const home = `/ip4/192.168.1.5/tcp/1/p2p/${ID}`
    const [named, local] = ['lab.example.org', 'lab.local'].map((name) => `/dns4/${name}/tcp/1/p2p/${ID}`)
    expect([named, local].map((one = '') => sortForCode([home, one])[0])).toEqual([named, home])
  })

  it('DIS-4 prefers the most widely reachable address', () => {
    const [local, home, short] = ['127.0.0.1', '192.168.1.5', '9.9.9.9'].map(
      (ip) => `/ip4/${ip}/tcp/1/p2p/${ID}`,
    )
    const all = [local, home, `/ip6/2606:4700::1/tcp/1/p2p/${ID}`, short] as string[]
    expect(sortByAddressScope(all)).toEqual([short, all[2], home, local])
    expect(sortByAddressScope(all).map(getAddressScope)).toEqual([
      'internet',
      'internet',
      'network',
      'machine',
    ])
  })
})
