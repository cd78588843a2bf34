/** A recovery code: a personality's seed, and addresses at which a new computer enters the mesh, which has no central server. */
import { AskeeError, bytesEqual, concat, orUndefined, sha256 } from '@askee/core'
import { type CopyWarning, distinctBy, foldBase32, searchCopiedText } from '@askee/core/copied-text'
import {
  type Base32Word,
  extractShares,
  listBase32Runs,
  readBase32Run,
  splitBase32Words,
  toBase32,
} from '@askee/keys'
import { multiaddr } from '@multiformats/multiaddr'
import { getHost, getPeerId, getRelayId, sortByAddressScope, sortForCode } from './addresses.ts'
import { findInvitationLink, listLinkWarnings } from './find-link.ts'
import { isPeerAddress, parseInvitationLink } from './link.ts'

/** Only capitals, digits and punctuation that a QR code stores compactly. The period separates the code from following prose. */
const PREFIX = 'ASKEE:RECOVERY1:'
const SEED_BYTES = 32
const CHECK_BYTES = 3
const MAX_ADDRESSES = 5
/** The least and the most bytes of an address with its checksum. An address has a peer ID, so it is longer than a seed. */
const ADDRESS_BYTES = [40, 512] as const
/** How many copies of a code in one text are searched for addresses. */
const MAX_COPIES = 4
/** In a longer text, a seed must follow a colon. Each attempt has a chance of 2^-24 to mistake prose for a seed. */
const MAX_WORDS_WITHOUT_PREFIX = 100

const DAMAGED_ADDRESS: CopyWarning = {
  code: 'damaged-address',
  text: 'An address in the code, or in the link beside it, is mistyped or cut off, and is not used. The secret part of the code is intact.',
}
const DAMAGED_CODE: CopyWarning = {
  code: 'damaged-code',
  text: 'The text also has a mistyped recovery code, which is not used. If you meant that one, check it letter by letter.',
}

export interface RecoveryCode {
  readonly seed: Uint8Array
  readonly addresses: readonly string[]
  /** Absent unless a part of the text was left out. */
  readonly warnings?: CopyWarning[]
}

const checksumOf = (body: Uint8Array): Uint8Array =>
  sha256('askee/recovery-code/1\0', body).subarray(0, CHECK_BYTES)

/** @param peers lists of addresses, most important first. The most widely reachable address of each is used */
export function buildRecoveryCode(seed: Uint8Array, peers: readonly (readonly string[])[]): string {
  const best = new Set(peers.flatMap((addresses) => sortForCode(addresses.filter(isPeerAddress)).slice(0, 1)))
  const parts = [seed, ...[...best].slice(0, MAX_ADDRESSES).map((address) => multiaddr(address).bytes)]
  return `${PREFIX}${parts.map((part) => toBase32(concat(part, checksumOf(part)))).join(':')}.`
}

/**
 * Finds a code in typed or saved text. An invitation link in that text adds its addresses, in case the code's are outdated.
 * Only the seed must be intact.
 * @throws AskeeError `personality/code`, `personality/several-codes`
 */
export function parseRecoveryCode(text: string): RecoveryCode {
  const found = searchCopiedText(text, (reading) => {
    const words = splitBase32Words(reading)
    const mayBegin = words.length > MAX_WORDS_WITHOUT_PREFIX ? beginsPart : () => true
    const runs = listBase32Runs(words, mayBegin, SEED_BYTES + CHECK_BYTES, isIntact)
    return runs.map((run) => ({ ...run, words, hasPrefix: followsPrefix(words, run.start) }))
  })
  // The names of projects on a recovery sheet must not count as a second code.
  const copies = found.some(({ hasPrefix }) => hasPrefix) ? found.filter(({ hasPrefix }) => hasPrefix) : found
  const [first, other] = distinctBy(copies, ({ bytes }) => String(bytes))
  if (first === undefined) throw new AskeeError('personality/code', explainMissingSeed(text))
  if (other !== undefined)
    throw new AskeeError(
      'personality/several-codes',
      'this text has several different recovery codes: give only the one that you mean, which is usually the newest',
    )
  const parts = copies.slice(0, MAX_COPIES).flatMap(({ words, end }) => readAddresses(words, end))
  const own = [...new Set(parts.filter((part) => part !== undefined))].slice(0, MAX_ADDRESSES)
  const linked = listLinkAddresses(text)
  const warnings = [
    ...([...parts, ...linked].includes(undefined) ? [DAMAGED_ADDRESS] : []),
    ...(countPrefixes(text) > found.length ? [DAMAGED_CODE] : []),
  ]
  return {
    seed: first.bytes.slice(0, SEED_BYTES),
    addresses: [...own, ...linked.filter((address) => address !== undefined)],
    ...(warnings.length > 0 && { warnings }),
  }
}

/** The one machine to or through which all these addresses lead, or null if there are several or none. */
export function findSoleEntry(addresses: readonly string[]): { node: string; host: string } | null {
  const nodes = new Set(addresses.map((address) => getRelayId(address) ?? getPeerId(address)))
  const [node] = nodes
  if (node === undefined || nodes.size > 1) return null
  return { node, host: getHost(sortByAddressScope(addresses)[0] ?? '') }
}

function beginsPart({ gap }: Base32Word): boolean {
  return /[:;]/.test(gap)
}

function followsPrefix(words: readonly Base32Word[], start: number): boolean {
  return beginsPart(words[start] as Base32Word) && words[start - 1]?.text === foldBase32('RECOVERY1')
}

function isIntact(part: Uint8Array): boolean {
  return bytesEqual(part.subarray(-CHECK_BYTES), checksumOf(part.subarray(0, -CHECK_BYTES)))
}

/** Reads the addresses that begin at the word `start`. A damaged one is undefined, and the next colon ends it. */
function readAddresses(words: readonly Base32Word[], start: number): (string | undefined)[] {
  const addresses: (string | undefined)[] = []
  for (let at = start; at < words.length && addresses.length < MAX_ADDRESSES;) {
    const run = readBase32Run(words, at, ADDRESS_BYTES, isIntact)
    if (run !== undefined) {
      const address = orUndefined(() => multiaddr(run.bytes.slice(0, -CHECK_BYTES)).toString())
      if (address !== undefined && isPeerAddress(address)) addresses.push(address)
      at = run.end
      continue
    }
    const isGroup = /^(?=.*\d).{7}$/.test(words[at]?.text ?? '')
    if (!isGroup && !beginsPart(words[at] as Base32Word)) break
    addresses.push(undefined)
    at = words.findIndex((word, i) => i > at && beginsPart(word))
    if (at < 0) break
  }
  return addresses
}

/** Counts the prefixes that are followed by something like a seed, whether intact or not. */
function countPrefixes(text: string): number {
  return searchCopiedText(
    text,
    (reading) => reading.replace(/[\s-]/g, '').match(/REC[O0]VERY[1IL][:;][\dA-Z]{20}/gi) ?? [],
  ).length
}

function explainMissingSeed(text: string): string {
  if (countPrefixes(text) > 0)
    return `part 1 of the recovery code has a typo or is cut off: check the eight groups after ${PREFIX} letter by letter`
  return extractShares(text).length > 0
    ? 'this is a share, not a recovery code. Give each share with --share'
    : `this is not a recovery code, which begins with ${PREFIX}`
}

/** The addresses of an invitation link in the text, with undefined for damaged ones. */
function listLinkAddresses(text: string): readonly (string | undefined)[] {
  const found = findInvitationLink(text)
  if (found === undefined) return []
  const link = orUndefined(() => parseInvitationLink(found))
  if (link?.form !== 'whole') return [link?.peer]
  const isDamaged = listLinkWarnings(text).some(({ code }) => code === 'damaged-address')
  return isDamaged ? [...link.peers, undefined] : link.peers
}
