/** The permissions that a certificate can grant to a node. */
export const CAPABILITIES = ['request', 'compute', 'relay', 'witness', 'standby', 'operate'] as const
export type Capability = (typeof CAPABILITIES)[number]

/** The node ID and its capabilities are URIs in the subject alternative names, where standard tools display them. */
export const NODE_URI = 'askee:node:'
export const CAPABILITY_URI = 'askee:capability:'

const HOUR = 3_600_000
export const MIN_NODE_HOURS = 24
export const MAX_NODE_HOURS = 72
/** A certificate is valid from slightly before its issuance, to allow for clock skew. */
export const BACKDATE = 5 * 60_000
export const MAX_NODE_LIFETIME = MAX_NODE_HOURS * HOUR + BACKDATE
/** By then a revoked node certificate has expired and has appeared on a list after its expiry (RFC 5280, 3.3). */
export const NODE_REVOCATION_RETENTION = MAX_NODE_LIFETIME + 24 * HOUR
/** Older lists are rejected, so withholding a newer list gains an attacker little. */
export const LIST_LIFETIME = 24 * HOUR
/**
 * Maximum entries of one list. A full list drops node certificates older than `NODE_REVOCATION_RETENTION`. At 49
 * bytes each they fit in `MAX_LIST_BYTES`.
 */
export const MAX_REVOKED = 20_000
export const MAX_LIST_BYTES = 1_048_576
