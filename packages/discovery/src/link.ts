import { bytesEqual, concat } from '@askee/core'
import { multiaddr } from '@multiformats/multiaddr'
import { base32upper } from 'multiformats/bases/base32'
import { refuse } from './errors.ts'

/**
 * An invitation as text, in two forms of one link:
 * - whole: `askee://join/1/MANIFEST?peer=ADDRESS&peer=…`, the signed manifest (a compact JWS) and first peers;
 * - short, for a QR code: `ASKEE://JOIN/1/CODE`, in base32 the first 16 bytes of the manifest's SHA-256 and one address to fetch
 *   it from. Capitals and digits alone make the code a quarter smaller, and a small code is read from farther away.
 */

const VERSION = '1'
const LINK = /^askee:\/\/join\/([^/?#]*)\/?([^?#]*)(?:\?(.*))?$/i
export const DIGEST_BYTES = 16
/** Longest short link: a code of more is hard to read from a photograph. */
export const MAX_CODE_LENGTH = 200
/** Longest text that is looked at. */
export const MAX_LINK_LENGTH = 16_384
/** First peers that a link names, and that are taken from one. */
export const MAX_PEERS = 4

export type InvitationLink =
  | { readonly form: 'whole'; readonly manifest: string; readonly peers: readonly string[] }
  | { readonly form: 'short'; readonly digest: Uint8Array; readonly peer: string }

/** @param peers addresses, each with the id of its node */
export function wholeLink(manifest: string, peers: readonly string[]): string {
  const query = peers
    .slice(0, MAX_PEERS)
    .map((peer) => `peer=${encodeURIComponent(peer).replaceAll('%2F', '/')}`)
  return `askee://join/${VERSION}/${manifest}${query.length === 0 ? '' : `?${query.join('&')}`}`
}

/**
 * @param digest SHA-256 of the manifest
 * @returns undefined when the address is too long for a code
 */
export function shortLink(digest: Uint8Array, peer: string): string | undefined {
  const bytes = concat(digest.subarray(0, DIGEST_BYTES), multiaddr(peer).bytes)
  const link = `ASKEE://JOIN/${VERSION}/${base32upper.baseEncode(bytes)}`
  return link.length > MAX_CODE_LENGTH ? undefined : link
}

/**
 * Takes a link apart as it was pasted or scanned: spaces and line breaks that a mail program put into it do not matter.
 * @throws AskeeError `invitation/not-askee`, `invitation/version`, `invitation/damaged`
 */
export function readLink(text: string): InvitationLink {
  if (text.length > MAX_LINK_LENGTH) {
    throw refuse(
      'invitation/damaged',
      'This is longer than any invitation. Copy the link alone, and try again.',
    )
  }
  const found = LINK.exec(text.replace(/[\s\u200b\ufeff]+/g, ''))
  if (found === null) {
    throw refuse(
      'invitation/not-askee',
      'This code or link is not an invitation to Askee. An invitation begins with askee://join/. Ask whoever invited you for it.',
    )
  }
  const [, version = '', body = '', query = ''] = found
  if (version !== VERSION) {
    throw /^\d{1,9}$/.test(version)
      ? refuse(
          'invitation/version',
          'This invitation was made by another version of Askee. Install the newest version, and open it again.',
        )
      : damaged()
  }
  return body.includes('.') ? { form: 'whole', manifest: body, peers: peersOf(query) } : readShort(body)
}

function readShort(body: string): InvitationLink {
  try {
    const bytes = base32upper.baseDecode(body.toUpperCase())
    const address = bytes.subarray(DIGEST_BYTES)
    const peer = multiaddr(address).toString()
    // The library reads addresses that were cut short, too.
    if (isPeer(peer) && bytesEqual(multiaddr(peer).bytes, address)) {
      return { form: 'short', digest: bytes.subarray(0, DIGEST_BYTES), peer }
    }
  } catch (cause) {
    throw damaged(cause)
  }
  throw damaged()
}

/** What is no address is left out: the manifest is what counts. */
function peersOf(query: string): string[] {
  return new URLSearchParams(query).getAll('peer').filter(isPeer).slice(0, MAX_PEERS)
}

/** Whether a text is an address that names its node, and can stand in a link and in a record. */
export function isPeer(address: string): boolean {
  try {
    return (
      address.length <= 512 && !/[\s;"]/.test(address) && /\/p2p\/[^/]+$/.test(multiaddr(address).toString())
    )
  } catch {
    return false
  }
}

function damaged(cause?: unknown): Error {
  return refuse(
    'invitation/damaged',
    'This invitation is damaged: a part of it is missing or was changed. Copy or scan all of it again.',
    cause,
  )
}
