import { LINK_HEAD, MAX_LINK_LENGTH, MAX_SHORT_LINK_LENGTH, parseInvitationLink } from './link.ts'

const PREFIX = 'askee://join/'
/** Characters that mail and chat programs insert into a long link: white space, reply markers and invisible breaks. */
const GAP = String.raw`[\s>|\u00ad\u200b-\u200f\u2060]`
const GAPS = new RegExp(`${GAP}+`)
const START = new RegExp([...PREFIX].join(`${GAP}*`), 'gi')
const LINK_CHARACTERS = new RegExp(String.raw`^(?:[\w.~%/?=&+:-]|${GAP})*`)
/** Matches a full link's version and manifest, a compact JWS that ends with an 86-character Ed25519 signature. */
const MANIFEST = new RegExp(String.raw`${LINK_HEAD.source}[\w-]+\.[\w-]+\.[\w-]{86}`, 'i')
const CODE = new RegExp(`${LINK_HEAD.source}[a-z2-7]+`, 'i')
const PEER_ID = '/p2p/(?:12D3KooW|Qm)[1-9A-HJ-NP-Za-km-z]{44}'
const PEER = new RegExp(`^peer=.{0,512}?${PEER_ID}(?:/p2p-circuit.{0,64}?${PEER_ID})?`)
const STUN = /^stun=[\w.-]{1,253}(?::|%3A)\d{1,5}/i
const MAX_CANDIDATES = 16

/**
 * Extracts an invitation link from text that a user pasted or saved. The link may be wrapped across lines, quoted in a reply,
 * or surrounded by brackets or prose. The link's syntax shows where it ends.
 * @returns the first complete link, or else the first incomplete one, so that `parseInvitationLink` can report what is wrong with it;
 *   undefined if the text has no link
 */
export function findInvitationLink(pasted: string): string | undefined {
  const text = undoTransportEncoding(pasted)
  const starts = text.matchAll(START).take(MAX_CANDIDATES).toArray()
  const candidates = starts.map(({ 0: prefix, index }, i) => {
    const end = Math.min(starts[i + 1]?.index ?? text.length, index + 2 * MAX_LINK_LENGTH)
    const rest = LINK_CHARACTERS.exec(text.slice(index + prefix.length, end))?.[0] ?? ''
    return { prefix: prefix.split(GAPS).join(''), fragments: rest.split(GAPS) }
  })
  for (const { prefix, fragments } of candidates) {
    const body = wholeBody(fragments.join('')) ?? shortBody(fragments)
    if (body !== undefined) return prefix + body
  }
  const [first] = candidates
  return first && first.prefix + first.fragments.join('')
}

/** Undoes HTML escaping of `&`, and the quoted-printable encoding of a saved email. */
function undoTransportEncoding(text: string): string {
  const unfolded = text.replace(/=\r?\n/g, '')
  const plain = /[?&;]peer=3D/.test(unfolded) ? unfolded.replaceAll('=3D', '=') : text
  return plain.replaceAll('&amp;', '&')
}

function wholeBody(text: string): string | undefined {
  const manifest = MANIFEST.exec(text)?.[0]
  if (manifest === undefined || text[manifest.length] !== '?') return manifest
  const parameters = text.slice(manifest.length + 1).split('&')
  const known = parameters.flatMap(
    (one) => (PEER.exec(one.replace(/%2F/gi, '/')) ?? STUN.exec(one))?.[0] ?? [],
  )
  return known.length === 0 ? manifest : `${manifest}?${known.join('&')}`
}

/**
 * Rejoins a short link that was wrapped across lines. Words after the link also look like base32, so this returns the longest
 * run of pieces that forms a valid link.
 */
function shortBody(fragments: readonly string[]): string | undefined {
  for (let count = Math.min(fragments.length, MAX_SHORT_LINK_LENGTH); count > 0; count--) {
    const body = CODE.exec(fragments.slice(0, count).join(''))?.[0]
    if (
      body !== undefined &&
      body.replace(LINK_HEAD, '').length <= MAX_SHORT_LINK_LENGTH &&
      isLink(PREFIX + body)
    )
      return body
  }
  return undefined
}

function isLink(text: string): boolean {
  try {
    parseInvitationLink(text)
    return true
  } catch {
    return false
  }
}
