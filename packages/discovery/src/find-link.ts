import { sha256, toHex } from '@askee/core'
import { type CopyWarning, findPrefixed, parseLongestRun, searchCopiedText } from '@askee/core/copied-text'
import {
  isPeerAddress,
  LINK_HEAD,
  MAX_LINK_LENGTH,
  MAX_SHORT_LINK_LENGTH,
  parseInvitationLink,
  SHORT_LINK_DIGEST_BYTES,
} from './link.ts'

const PREFIX = 'askee://join/'
/** Matches a full link's version and manifest, a compact JWS that ends with an 86-character Ed25519 signature. */
const MANIFEST = new RegExp(String.raw`${LINK_HEAD.source}[\w-]+\.[\w-]+\.[\w-]{86}`, 'i')
const CODE = new RegExp(`${LINK_HEAD.source}[a-z2-7]+`, 'i')
const PEER_ID = '/p2p/(?:12D3KooW|Qm)[1-9A-HJ-NP-Za-km-z]{44}'
const PEER = new RegExp(`^peer=.{0,512}?${PEER_ID}(?:/p2p-circuit.{0,64}?${PEER_ID})?`)
const STUN = /^stun=[\w.-]{1,253}(?::|%3A)\d{1,5}/i

const DAMAGED_ADDRESS: CopyWarning = {
  code: 'damaged-address',
  text: 'An address in the link is damaged or cut off, and is not used. If the project cannot be reached, copy the whole link again.',
}
const SEVERAL: CopyWarning = {
  code: 'several-invitations',
  text: 'The text has several different invitations, and only the first is used. For another one, give its link alone.',
}

interface FoundLink {
  readonly link: string
  /** Identifies the manifest, in both forms of a link. */
  readonly digest: string
  readonly isDamaged?: boolean
}

/**
 * Extracts an invitation link from text that a user typed, pasted or saved. The link's syntax shows where it ends.
 * @returns the first complete link, or else the first incomplete one, so that `parseInvitationLink` can report what is wrong with it;
 *   undefined if the text has no link
 */
export function findInvitationLink(pasted: string): string | undefined {
  const incomplete = (reading: string): string[] =>
    findPrefixed(reading, PREFIX, MAX_LINK_LENGTH).map(
      ({ prefix, pieces }) => spell(prefix) + pieces.join(''),
    )
  return listLinks(pasted)[0]?.link ?? searchCopiedText(pasted, incomplete)[0]
}

/** Reports what `findInvitationLink` leaves out of this text. */
export function listLinkWarnings(pasted: string): CopyWarning[] {
  const [first, ...others] = listLinks(pasted)
  return [
    ...(first?.isDamaged ? [DAMAGED_ADDRESS] : []),
    ...(others.some(({ digest }) => digest !== first?.digest) ? [SEVERAL] : []),
  ]
}

/** Replaces the digits that are not in RFC 4648's base32 with the letters that they resemble. */
export function foldLinkCode(code: string): string {
  const [o, one, b] = /[A-Z]/.test(code) ? 'OIB' : 'olb'
  return code.replace(/-/g, '').replace(/[018]/g, (digit) => ({ 0: o, 1: one, 8: b })[digit] ?? '')
}

function listLinks(pasted: string): FoundLink[] {
  return searchCopiedText(pasted, (reading) =>
    findPrefixed(reading, PREFIX, MAX_LINK_LENGTH).flatMap(
      ({ prefix, pieces }) =>
        readFull(spell(prefix), pieces.join('')) ??
        parseLongestRun(pieces, 2 * MAX_SHORT_LINK_LENGTH, (body) => readShort(spell(prefix), body)) ??
        [],
    ),
  )
}

function spell(prefix: string): string {
  return prefix.startsWith('ASKEE') ? PREFIX.toUpperCase() : PREFIX
}

function readFull(prefix: string, text: string): FoundLink | undefined {
  const body = MANIFEST.exec(text)?.[0]
  if (body === undefined) return undefined
  const digest = toHex(sha256(body.replace(LINK_HEAD, '')).subarray(0, SHORT_LINK_DIGEST_BYTES))
  if (text[body.length] !== '?') return { link: prefix + body, digest }
  const parameters = text.slice(body.length + 1).split('&')
  const known = parameters.flatMap((one) => readPeer(one) ?? STUN.exec(one)?.[0] ?? [])
  return {
    link: prefix + (known.length === 0 ? body : `${body}?${known.join('&')}`),
    digest,
    isDamaged: known.length < parameters.filter((one) => /^(?:peer|stun)=|\/p2p\//.test(one)).length,
  }
}

function readPeer(parameter: string): string | undefined {
  const peer = PEER.exec(parameter.replace(/%2F/gi, '/'))?.[0]
  return peer !== undefined && isPeerAddress(new URLSearchParams(peer).get('peer') ?? '') ? peer : undefined
}

function readShort(prefix: string, text: string): FoundLink | undefined {
  const body = CODE.exec(text.slice(0, 2).replace(/[il]/i, '1') + foldLinkCode(text.slice(2)))?.[0]
  if (body === undefined || body.replace(LINK_HEAD, '').length > MAX_SHORT_LINK_LENGTH) return undefined
  const parsed = parseInvitationLink(prefix + body)
  return parsed.form === 'short' ? { link: prefix + body, digest: toHex(parsed.digest) } : undefined
}
