import { AskeeError } from '@askee/core'

/** Stable codes for errors in looking up a domain or in verifying its participation lines. */
export type DomainErrorCode =
  /** Not a valid internet domain name. */
  | 'domain/name'
  /** A label mixes several scripts, as in a homograph attack. */
  | 'domain/look-alike'
  /** The domain publishes no participation line or invitation. */
  | 'domain/absent'
  /** The domain publishes more than one invitation, so the user must choose. */
  | 'domain/several'
  | 'domain/opted-out'
  /** The limit on watched domains is reached. */
  | 'domain/too-many'
  | 'domain/unreachable'
  | 'domain/too-slow'
  | 'domain/too-large'
  /** The name resolves to a private or loopback address. */
  | 'domain/private-address'
  /** The website's TLS certificate is not valid for the domain. */
  | 'domain/certificate'
  | 'domain/redirected'
  | 'domain/malformed'
  /** The participation line has an unsupported format version. */
  | 'domain/version'
  /** The participation line's signature does not match its public key. */
  | 'domain/forged'
  | 'domain/stale'
  /** The participation line was signed for another domain. */
  | 'domain/other-domain'
  /** DNS and the website list different nodes. */
  | 'domain/mismatch'

export function domainError(
  code: DomainErrorCode,
  text: string,
  cause?: unknown,
): AskeeError<DomainErrorCode> {
  return new AskeeError(code, text, {}, cause === undefined ? undefined : { cause })
}
