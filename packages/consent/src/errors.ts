import { AskeeError } from '@askee/core'

/** Stable codes for a refused token, manifest, certificate, status list or operation. */
export type ConsentErrorCode =
  /** Not a valid compact JWS: wrong size, form or encoding, or unknown or missing fields. */
  | 'consent/malformed'
  /** The JWS header tries to select a key, an algorithm or an extension. */
  | 'consent/header'
  | 'consent/algorithm'
  | 'consent/type'
  | 'consent/version'
  | 'consent/signature'
  | 'consent/issuer'
  | 'consent/subject'
  | 'consent/audience'
  /** The token was presented by a node other than the one that it names as its holder. */
  | 'consent/holder'
  /** A derived token allows more than its parent. */
  | 'consent/widened'
  /** A derived token was not signed by its parent's holder. */
  | 'consent/chain'
  | 'consent/depth'
  | 'consent/expired'
  | 'consent/not-yet-valid'
  | 'consent/revoked'
  | 'consent/suspended'
  /** This node has no recent evidence that the consent is still valid, so it may have been revoked. */
  | 'consent/stale'
  | 'consent/kind'
  /** The work states a purpose that the consent does not name. */
  | 'consent/purpose'
  | 'consent/limits'
  /** The data would exceed the consent's storage limit. */
  | 'consent/storage'
  /** The data is larger than the whole storage limit, so waiting for free space will not help. */
  | 'consent/storage-never'
  /** The consent allows no traffic at all. */
  | 'consent/bandwidth'
  | 'consent/unknown'
  /** The id prefix matches several consents. */
  | 'consent/ambiguous'
  /** The digest that the user accepted does not match the consent text that was shown. */
  | 'consent/text'
  | 'consent/unreviewed'
  /** The operation is not allowed in the consent's current phase. */
  | 'consent/phase'
  | 'consent/renewals'
  | 'consent/full'
  /** The change is in effect but could not be stored, for example on a full disk. */
  | 'consent/not-written'

export function consentError(
  code: ConsentErrorCode,
  text: string,
  details: object = {},
  cause?: unknown,
): AskeeError<ConsentErrorCode> {
  return new AskeeError(code, text, details, cause === undefined ? undefined : { cause })
}
