import { HOUR } from '@askee/core/units'

/** The permissions that a certificate can grant to a node. */
export const CERTIFICATE_CAPABILITIES = [
  'request',
  'compute',
  'relay',
  'witness',
  'standby',
  'operate',
] as const
export type CertificateCapability = (typeof CERTIFICATE_CAPABILITIES)[number]

/** Prefix of the URI that holds a certificate's node ID. The URI is a subject alternative name, so standard tools display it. */
export const NODE_URI_PREFIX = 'askee:node:'
export const CAPABILITY_URI_PREFIX = 'askee:capability:'

export const MIN_NODE_CERTIFICATE_HOURS = 24
export const MAX_NODE_CERTIFICATE_HOURS = 72
/** A certificate becomes valid this long before it is issued, to allow for clock skew. */
export const CERTIFICATE_BACKDATE_MS = 5 * 60_000
export const MAX_NODE_CERTIFICATE_LIFETIME = MAX_NODE_CERTIFICATE_HOURS * HOUR + CERTIFICATE_BACKDATE_MS
/** How long a revoked node certificate must stay on the revocation list: its maximum lifetime plus one day (RFC 5280, 3.3). */
export const NODE_REVOCATION_RETENTION = MAX_NODE_CERTIFICATE_LIFETIME + 24 * HOUR
/** How long a revocation list is valid, which limits how long an attacker can hide a revocation by withholding newer lists. */
export const REVOCATION_LIST_LIFETIME = 24 * HOUR
/** Maximum number of entries in a revocation list. At 49 bytes each they fit within `MAX_REVOCATION_LIST_BYTES`. */
export const MAX_REVOKED_CERTIFICATES = 20_000
export const MAX_REVOCATION_LIST_BYTES = 1_048_576
