import { AskeeError, bytesEqual, compareVersions, type NodeId } from '@askee/core'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'
import type { Offer } from './messages.ts'

const DOMAIN = 'askee/claims/1'
export const CHALLENGE_BYTES = 32
export const MAX_CLAIMS_BYTES = 1024

export const claimsSchema = z.strictObject({
  v: z.literal(1),
  /** The Askee version, as dot-separated numbers. */
  version: z.string().regex(/^\d{1,6}(?:\.\d{1,6}){1,3}$/),
  engine: z.enum(['v8', 'wasmtime']),
  tier: z.enum(['contained', 'process']),
  /** The requester's random challenge, which prevents replay. */
  challenge: z.instanceof(Uint8Array),
})

/** A node's signed statement about its software. It is attributable to the node, but not verified. */
export type SoftwareClaims = z.output<typeof claimsSchema>

export function signSoftwareClaims(
  identity: Identity,
  claims: Omit<SoftwareClaims, 'v' | 'challenge'> & { readonly challenge: Uint8Array },
): Uint8Array {
  return signDocument(identity, DOMAIN, { v: 1, ...claims })
}

/** @throws AskeeError `compute/claims` if the claims answer another challenge, `codec/*`, `signature/*` */
export function readSoftwareClaims(bytes: Uint8Array, signer: NodeId, challenge: Uint8Array): SoftwareClaims {
  const claims = verifyDocument(bytes, DOMAIN, claimsSchema, { maxBytes: MAX_CLAIMS_BYTES, signer }).value
  if (!bytesEqual(claims.challenge, challenge)) refuse('the computer gave an old answer')
  return claims
}

/**
 * Checks that a node claims native containment, at least the expected version, and the engine that it offered.
 * @throws AskeeError `compute/claims` with the reason, `codec/*`, `signature/*`
 */
export function verifySoftwareClaims(
  bytes: Uint8Array,
  signer: NodeId,
  expected: {
    readonly challenge: Uint8Array
    readonly version: string
    readonly offered: Pick<Offer['capabilities'], 'engine' | 'tier'>
  },
): void {
  const { challenge, version, offered } = expected
  const claims = readSoftwareClaims(bytes, signer, challenge)
  if (claims.engine !== offered.engine || claims.tier !== offered.tier)
    refuse('the computer offered something else')
  if (claims.tier !== 'contained') refuse('the computer has no native containment')
  if (compareVersions(claims.version, version) < 0)
    refuse(`the computer runs version ${claims.version}, but ${version} is required`)
}

function refuse(text: string): never {
  throw new AskeeError('compute/claims', text)
}
