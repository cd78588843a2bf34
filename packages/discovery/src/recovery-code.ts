/** A recovery code: a personality's seed, and addresses at which a new computer enters the mesh, which has no central server. */
import { AskeeError, bytesEqual, concat, orUndefined, sha256 } from '@askee/core'
import { fromBase32, toBase32 } from '@askee/keys'
import { multiaddr } from '@multiformats/multiaddr'
import { getHost, getRelayId, sortByAddressScope, sortForCode } from './addresses.ts'
import { findInvitationLink } from './find-link.ts'
import { isPeerAddress, parseInvitationLink } from './link.ts'

/** Only capitals, digits and punctuation that a QR code stores compactly. The period separates the code from following prose. */
const PREFIX = 'ASKEE:RECOVERY1:'
const CODE = /ASKEE\s*:\s*RECOVERY1\s*:([^.]*)/i
const SEED_BYTES = 32
const CHECK_BYTES = 3
const MAX_ADDRESSES = 5

export interface RecoveryCode {
  readonly seed: Uint8Array
  readonly addresses: readonly string[]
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
 * @throws AskeeError `personality/code`, `invitation/*`
 */
export function parseRecoveryCode(text: string): RecoveryCode {
  const parts = (CODE.exec(text)?.[1] ?? '')
    .split(':', 1 + MAX_ADDRESSES)
    .filter((part) => part.trim() !== '')
  const [seed, ...rest] = parts.map(decodePart)
  if (seed?.byteLength !== SEED_BYTES)
    throw new AskeeError('personality/code', `this is not a recovery code, which begins with ${PREFIX}`)
  const addresses = rest.flatMap((bytes) => orUndefined(() => multiaddr(bytes).toString()) ?? [])
  return { seed, addresses: [...addresses.filter(isPeerAddress), ...listLinkAddresses(text)] }
}

/** The one machine to or through which all these addresses lead, or null if there are several or none. */
export function findSoleEntry(addresses: readonly string[]): { node: string; host: string } | null {
  const nodes = new Set(addresses.map((address) => getRelayId(address) ?? address.split('/').at(-1)))
  const [node] = nodes
  if (node === undefined || nodes.size > 1) return null
  return { node, host: getHost(sortByAddressScope(addresses)[0] ?? '') }
}

function decodePart(text: string, index: number): Uint8Array {
  const bytes = fromBase32(text) ?? new Uint8Array(0)
  const body = bytes.slice(0, -CHECK_BYTES)
  if (bytesEqual(bytes.subarray(-CHECK_BYTES), checksumOf(body))) return body
  throw new AskeeError(
    'personality/code',
    `part ${index + 1} of the recovery code has a typo: check it letter by letter`,
  )
}

function listLinkAddresses(text: string): readonly string[] {
  const found = findInvitationLink(text)
  if (found === undefined) return []
  const link = parseInvitationLink(found)
  return link.form === 'whole' ? link.peers : [link.peer]
}
