import { isPrivateHost } from '../special-addresses.ts'

/** Position of the address among the fields of an ICE candidate (RFC 8839, section 5.1). */
const ADDRESS_FIELD = 4
/** Matches an ICE candidate's "related address" (`raddr` and `rport`), which reveals the private address behind the NAT. */
const RELATED = / raddr \S+ rport \d+/

/**
 * Returns an ICE candidate without its `raddr` and `rport` fields, or undefined if its host is not a public IP address. Sending a
 * private address reveals the home network's layout. Accepting a private address lets a peer make this node probe the home
 * network. Host names are rejected too, because they can resolve to anything.
 */
export function sanitizeIceCandidate(candidate: string): string | undefined {
  const host = candidate.trim().split(/\s+/)[ADDRESS_FIELD]
  if (host === undefined || isPrivateHost(host)) return undefined
  return candidate.replace(RELATED, '')
}

/** Removes all non-public candidates from a WebRTC session description (SDP), and its default candidate's address. */
export function removePrivateCandidates(sdp: string): string {
  return sdp
    .replace(/^c=IN IP[46] .*/gm, 'c=IN IP4 0.0.0.0')
    .split(/\r\n|\r|\n/)
    .flatMap((line) => (/^\s*a=candidate:/i.test(line) ? (sanitizeIceCandidate(line) ?? []) : [line]))
    .join('\r\n')
}
