import { bytesEqual, concat, type Random, stunServerSchema } from '@askee/core'
import { isPublicWssAddress } from '@askee/network'
import { multiaddr } from '@multiformats/multiaddr'
import { base32upper } from 'multiformats/bases/base32'
import { getRelayId } from './addresses.ts'
import { invitationError } from './errors.ts'

/**
 * Invitation links have two forms:
 * - The full link, `askee://join/1/MANIFEST?peer=ADDRESS&peer=…`, contains the signed manifest (a compact JWS) and bootstrap
 *   peers. `stun=HOST:PORT` may precede them. It is not in the manifest, whose schema refuses unknown fields.
 * - The short link, `ASKEE://JOIN/1/CODE`, is for QR codes. CODE is the base32 encoding of the first 16 bytes of the manifest's
 *   SHA-256, followed by the address of a node that serves the manifest. Capital letters allow QR's alphanumeric mode, which
 *   makes the QR code a quarter smaller, so that it scans from farther away.
 *
 * Private invitations, and public ones that alone admit nobody, have version 2. In a private invitation, the secret and a slash follow the version.
 *
 * The QR code of an invitation page holds the page's https address, with the short link as the URL fragment.
 */

const SECRET_BYTES = 16
/** Begins the secret of an invitation for a site. The rest has 108 random bits. */
const SITE_PREFIX = 'SITE'
/** Matches the start of a link after `askee://join/`: the version, and a secret if there is one. */
export const LINK_HEAD = /^(?:1\/|2\/(?:[a-z2-7]{26}\/)?)/i
const LINK = /^askee:\/\/join\/([^/?#]*)\/?([^?#]*)(?:\?(.*))?$/i
export const SHORT_LINK_DIGEST_BYTES = 16
/** Maximum length of a short link with a plain direct address. A larger QR code is hard to scan from a photograph. */
const USUAL_CODE_LENGTH = 200
/** Maximum length of a short link with a relay or a secure WebSocket. Such an address passes firewalls, so it may be longer. */
export const MAX_SHORT_LINK_LENGTH = 320
/** Maximum length of the text that `parseInvitationLink` parses. */
export const MAX_LINK_LENGTH = 16_384
/** Maximum number of bootstrap peers that are written to or read from a link. */
export const MAX_LINK_BOOTSTRAP_PEERS = 4

/** Present for a link of version 2. */
export interface LinkAccess {
  /** The secret of a private invitation. */
  readonly secret?: string | undefined
}

export type InvitationLink = LinkAccess &
  (
    | {
        readonly form: 'whole'
        readonly manifest: string
        readonly peers: readonly string[]
        readonly stun?: string
      }
    | { readonly form: 'short'; readonly digest: Uint8Array; readonly peer: string }
  )

export function createInvitationSecret(random: Random, isForSite = false): string {
  const prefix = isForSite ? SITE_PREFIX : ''
  return prefix + base32upper.baseEncode(random.bytes(SECRET_BYTES)).slice(prefix.length)
}

export function isSiteSecret(secret: string): boolean {
  return secret.startsWith(SITE_PREFIX)
}

/** Whether the requester counts all machines that join with this link as one. @internal */
export function isSiteLink(link: string): boolean {
  return link.toUpperCase().includes(`ASKEE://JOIN/2/${SITE_PREFIX}`)
}

function headOf(access: LinkAccess | undefined): string {
  if (access === undefined) return '1/'
  return access.secret === undefined ? '2/' : `2/${access.secret}/`
}

/**
 * Builds a link that contains the manifest.
 * @param peers multiaddrs that end with a peer ID
 */
export function buildFullLink(
  manifest: string,
  peers: readonly string[],
  access?: LinkAccess,
  stun?: string,
): string {
  const query = peers
    .slice(0, MAX_LINK_BOOTSTRAP_PEERS)
    .map((peer) => `peer=${encodeURIComponent(peer).replaceAll('%2F', '/')}`)
  // At the end of a link, the port would merge with a number in the text that follows.
  if (stun !== undefined) query.unshift(`stun=${stun}`)
  return `askee://join/${headOf(access)}${manifest}${query.length === 0 ? '' : `?${query.join('&')}`}`
}

/**
 * Builds the link for a QR code.
 * @param digest SHA-256 of the manifest
 * @returns undefined if the address is too long
 */
export function buildShortLink(digest: Uint8Array, peer: string, access?: LinkAccess): string | undefined {
  const bytes = concat(digest.subarray(0, SHORT_LINK_DIGEST_BYTES), multiaddr(peer).bytes)
  const link = (head: string): string => `ASKEE://JOIN/${head}${base32upper.baseEncode(bytes)}`
  const maxLength =
    isPublicWssAddress(peer) || getRelayId(peer) !== undefined ? MAX_SHORT_LINK_LENGTH : USUAL_CODE_LENGTH
  return link('1/').length > maxLength ? undefined : link(headOf(access))
}

/**
 * Parses a link, ignoring white space in it. Use `findInvitationLink` first for text that may contain more than the link.
 * @throws AskeeError `invitation/not-askee`, `invitation/version`, `invitation/damaged`
 */
export function parseInvitationLink(text: string): InvitationLink {
  if (text.length > MAX_LINK_LENGTH) {
    throw invitationError(
      'invitation/damaged',
      'This is longer than any invitation. Copy the link alone, and try again.',
    )
  }
  const found = LINK.exec(text.replace(/[\s\u200b\ufeff]+/g, ''))
  if (found === null) {
    throw invitationError(
      'invitation/not-askee',
      'This code or link is not an invitation to Askee. An invitation begins with askee://join/, or is the https address of an invitation page. Ask whoever invited you for it.',
    )
  }
  const [, version = '', path = '', query = ''] = found
  const head = LINK_HEAD.exec(`${version}/${path}`)?.[0]
  if (head === undefined) {
    if (!/^\d{1,9}$/.test(version)) throw damaged()
    const problem =
      'This invitation was made by another version of Askee. Install the newest version, and open it again.'
    throw invitationError('invitation/version', problem)
  }
  const body = path.slice(head.length - '1/'.length)
  const secret = head.split('/')[1]?.toUpperCase()
  const access = secret ? { secret } : {}
  if (!body.includes('.')) return { ...readShort(body), ...access }
  // Invalid addresses are skipped, because the manifest is usable without them.
  const parameters = new URLSearchParams(query)
  const peers = parameters.getAll('peer').filter(isPeerAddress).slice(0, MAX_LINK_BOOTSTRAP_PEERS)
  const stun = stunServerSchema.safeParse(parameters.get('stun')).data
  return { form: 'whole', manifest: body, peers, ...(stun && { stun }), ...access }
}

function readShort(body: string): InvitationLink {
  try {
    const bytes = base32upper.baseDecode(body.toUpperCase())
    const address = bytes.subarray(SHORT_LINK_DIGEST_BYTES)
    const peer = multiaddr(address).toString()
    // The multiaddr library also accepts truncated addresses, so check the round trip.
    if (isPeerAddress(peer) && bytesEqual(multiaddr(peer).bytes, address)) {
      return { form: 'short', digest: bytes.subarray(0, SHORT_LINK_DIGEST_BYTES), peer }
    }
  } catch (cause) {
    throw damaged(cause)
  }
  throw damaged()
}

/** Whether the text is a multiaddr that ends with a peer ID and is safe to embed in a link or DNS record. */
export function isPeerAddress(address: string): boolean {
  if (address.length > 512 || /[\s;"]/.test(address)) return false
  try {
    return /\/p2p\/[^/]+$/.test(multiaddr(address).toString())
  } catch {
    return false
  }
}

function damaged(cause?: unknown): Error {
  return invitationError(
    'invitation/damaged',
    'This invitation is damaged: a part of it is missing or was changed. Copy or scan all of it again.',
    cause,
  )
}
