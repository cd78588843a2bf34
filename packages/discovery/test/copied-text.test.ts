import { findPrefixed, parseLongestRun } from '@askee/core/copied-text'
import { seededRandom } from '@askee/core/testing'
import { formatPairingCode, listPairingCodes, parsePairingCode } from '@askee/core/text'
import {
  createIdentity,
  createOwnerRoot,
  decodePaperKey,
  encodePaperKey,
  extractShares,
  listBase32Runs,
  recoverKeyFromShares,
  splitBase32Words,
  toBase32,
} from '@askee/keys'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { findInvitationLink, listLinkWarnings } from '../src/find-link.ts'
import { buildFullLink, buildShortLink, parseInvitationLink } from '../src/link.ts'
import { readCopiedFile } from '../src/pictures/index.ts'
import { buildRecoveryCode, parseRecoveryCode } from '../src/recovery-code.ts'

const RUNS = { seed: 6, numRuns: 200 }
const random = seededRandom(6)
const at = (host: string): string => `/ip4/${host}/tcp/4001/p2p/${createIdentity(random).id}`
const addresses = [at('192.0.2.1'), at('192.0.2.2')]
const codeOf = (seed: Uint8Array): string =>
  buildRecoveryCode(
    seed,
    addresses.map((one) => [one]),
  )
// Secrets are uniformly random, unlike the values that fast-check prefers.
const seeds = fc.nat().map((number) => seededRandom(number).bytes(32))
const manifestOf = (signature: string): string => `e30.e30.${signature.padEnd(86, 'c')}`

const retypings = fc.subarray<(code: string) => string>([
  (code) => code.replaceAll('0', 'O').replaceAll('1', 'I'),
  (code) => code.replaceAll('K', '\u041a').replaceAll('2', '\uff12'),
  (code) => code.toLowerCase(),
  (code) => code.replace('-', '\u2014'),
  (code) => code.replaceAll('-', '\u2011'),
  (code) => code.replace(/.{9}/g, '$&\u200b'),
])
const savings = fc.constantFrom<(text: string) => Buffer>(
  (text) => Buffer.from(text),
  (text) => Buffer.from(`\ufeff${text}`),
  (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  (text) => Buffer.from(text, 'utf16le').swap16(),
)
/** Functions that retype a code, quote it in a mail, save that, and read the file. */
const copiers = fc
  .record({
    retype: retypings,
    wrapper: fc.constantFrom('§', '<§>', '“§”', '(§).', '*§*'),
    before: fc.constantFrom('', 'Grüße! Here is the code ', 'On 2 Jan 2027, Ada wrote:\n'),
    after: fc.constantFrom('', '\n\nNote: keep this safe', ' from last week'),
    width: fc.integer({ min: 20, max: 200 }),
    quote: fc.constantFrom('', '> ', '> > ', '| '),
    newline: fc.constantFrom('\n', '\r\n'),
    save: savings,
  })
  .map(
    ({ retype, wrapper, before, after, width, quote, newline, save }) =>
      (code: string, isRetyped = true) => {
        const typed = isRetyped ? retype.reduce((text, change) => change(text), code) : code
        const lines =
          (before + wrapper.replace('§', typed) + after).match(new RegExp(`.{1,${width}}`, 'g')) ?? []
        return readCopiedFile(save(lines.map((line) => quote + line).join(newline)))
      },
  )
const separators = fc.constantFrom('-', ' ', '', ' - ')

it('PER-8 reads a recovery code however it was copied', async () => {
  await fc.assert(
    fc.property(seeds, copiers, separators, fc.boolean(), (seed, copy, separator, hasPeriod) => {
      const code = codeOf(seed).replaceAll('-', separator)
      expect(parseRecoveryCode(copy(hasPeriod ? code : code.slice(0, -1)))).toEqual({ seed, addresses })
    }),
    RUNS,
  )
})

it('PER-8 refuses a typo in the seed without quoting it, and drops only a mistyped address', async () => {
  await fc.assert(
    fc.property(
      seeds,
      copiers,
      fc.nat(2),
      fc.nat(55),
      fc.constantFrom('', 'X', '7', '#'),
      (seed, copy, part, i, typo) => {
        const parts = codeOf(seed).replaceAll('-', '').split(':')
        const intact = parts[2 + part] as string
        fc.pre(intact[i] !== typo)
        parts[2 + part] = intact.slice(0, i) + typo + intact.slice(i + 1)
        const read = () => parseRecoveryCode(copy(parts.join(':')))
        if (part === 0) expect(read).toThrow(/^(?!.*[\dA-Z]{12})(part 1 |this is not)/)
        else
          expect(read()).toMatchObject({
            seed,
            addresses: addresses.toSpliced(part - 1, 1),
            warnings: [{ code: 'damaged-address' }],
          })
      },
    ),
    RUNS,
  )
})

it('KEY-1 reads shares and keys however they were copied', async () => {
  const { root, shares } = await createOwnerRoot({ total: 3, threshold: 3 }, random)
  await fc.assert(
    fc.property(fc.constantFrom(...shares), copiers, separators, (share, copy, separator) => {
      expect(extractShares(copy(share.replaceAll('-', separator)))).toEqual([share])
      expect(decodePaperKey(copy(encodePaperKey(root).replaceAll('-', separator))).id).toBe(root.id)
    }),
    RUNS,
  )
  expect((await recoverKeyFromShares([shares.join('\nand ')])).root.id).toBe(root.id)
})

it('DIS-4 reads pairing codes and links however they were copied', async () => {
  await fc.assert(
    fc.property(seeds, copiers, fc.constantFrom('', '@192.168.1.10:4001'), (seed, copy, address) => {
      const characters = `7K${toBase32(seed).replaceAll('-', '').slice(0, 10)}`
      const code = formatPairingCode({ characters, address: undefined }) + address
      expect(listPairingCodes(copy(code)).map(formatPairingCode)).toEqual([code])
      const short = buildShortLink(seed, addresses[0] as string) as string
      expect(parseInvitationLink(findInvitationLink(copy(short)) ?? '')).toEqual(parseInvitationLink(short))
      const full = buildFullLink(manifestOf(Buffer.from(seed).toString('base64url')), addresses)
      const mail = copy(full, false)
      expect([findInvitationLink(mail), listLinkWarnings(mail), listPairingCodes(mail)]).toEqual([
        full,
        [],
        [],
      ])
    }),
    RUNS,
  )
})

it('DIS-4 distinguishes a pairing code from words, names and IDs', () => {
  for (const text of [
    '7kq2 m9xd 4htw',
    'the code 7KQ2 M9XD 4HTW will work',
    'askee join 7kq2 m9xd 4htw',
    'Hi\n7KQ2M9XD4HTW',
  ])
    expect(parsePairingCode(text)?.characters, text).toBe('7KQ2M9XD4HTW')
  for (const text of [
    'this will work well',
    'ab12-cd34-ef56.org',
    'a/ab12-cd34-ef56',
    'https://example.org/~lab2024group',
    'example.org/news?id=ab12cd34ef56',
    '123e4567-e89b-12d3-a456-426614174000',
  ])
    expect(listPairingCodes(text), text).toEqual([])
})

it('DIS-4 drops a damaged address of a pairing code or link, with a warning', () => {
  for (const address of ['@', '@192.168', '@192.168.1.300:4001', '@192.168.1.2:4x01'])
    expect(parsePairingCode(`7KQ2-M9XD-4HTW${address}`)).toMatchObject({
      address: undefined,
      warning: { code: 'damaged-address' },
    })
  const cut = buildFullLink(manifestOf(''), addresses).slice(0, -9)
  expect(parseInvitationLink(findInvitationLink(cut) ?? '')).toMatchObject({ peers: [addresses[0]] })
  expect(listLinkWarnings(cut)).toMatchObject([{ code: 'damaged-address' }])
})

it('DIS-4 restores two hyphens that became a dash', () => {
  const link = buildFullLink(manifestOf('a--b'), addresses)
  expect(findInvitationLink(link.replace('--', '\u2014'))).toBe(link)
})

it('DIS-4 parses no more often for a longer crafted text', () => {
  const countParses = (words: number): number[] => {
    const [parse, isValid] = [vi.fn(() => undefined), vi.fn(() => false)]
    const text = `askee:${'0 '.repeat(words)}`.repeat(16)
    for (const { pieces } of findPrefixed(text, 'askee:', 4096)) parseLongestRun(pieces, 4096, parse)
    listBase32Runs(splitBase32Words(text.replaceAll('askee:', '')), () => true, 5, isValid)
    return [parse.mock.calls.length, isValid.mock.calls.length]
  }
  expect(countParses(600)).toEqual(countParses(300))
})

it('DIS-4 reads a code with a gap after each character, also beside other candidates', () => {
  const link = buildShortLink(random.bytes(32), addresses[0] as string) as string
  const text = `${'askee://join/, '.repeat(15)}${[...link].join(' ')}`
  expect(findInvitationLink(text)).toBe(link)
})

it('PER-8 never chooses silently between two codes', () => {
  const [one, other] = [codeOf(random.bytes(32)), codeOf(random.bytes(32))]
  expect(parseRecoveryCode(`${one}\n> ${one}`)).toEqual(parseRecoveryCode(one))
  expect(() => parseRecoveryCode(`${one}\n${other}`)).toThrow('several different')
  expect(parseRecoveryCode(`${other.replace('-', 'X')}\n${one}`).warnings).toMatchObject([
    { code: 'damaged-code' },
  ])
  const keys = [createIdentity(random), createIdentity(random)].map(encodePaperKey)
  expect(() => decodePaperKey(keys.join('\n'))).toThrow('several different')
  expect(listPairingCodes('7KQ2-M9XD-4HTW, or 7KQ2-M9XD-4HTX')).toHaveLength(2)
  const links = ['a', 'b'].map((signature) => buildFullLink(manifestOf(signature), addresses))
  expect(listLinkWarnings(links.join('\n'))).toMatchObject([{ code: 'several-invitations' }])
})
