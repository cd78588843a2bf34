import { CHALLENGE_BYTES, readSoftwareClaims, verifySoftwareClaims } from '@askee/compute-protocol/claims'
import {
  BASE_FEATURES,
  missingFeatures,
  OLDEST_PEER_VERSION,
  RECENT_RELEASE_FLAG,
} from '@askee/compute-protocol/features'
import type { Offer } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import { compareVersions, encode, type NodeId } from '@askee/core'
import type { RequesterContext } from '../context.ts'

type Context = Pick<RequesterContext, 'mesh' | 'random'>

/** Whether the offer comes from a release that this one works with. @throws AskeeError if the node does not state its version */
export async function isSupportedRelease(ctx: Context, from: NodeId, { features }: Offer): Promise<boolean> {
  if (missingFeatures(BASE_FEATURES, features).length > 0) return false
  if (features.includes(RECENT_RELEASE_FLAG)) return true
  const { claims, challenge } = await requestClaims(ctx, from)
  return compareVersions(readSoftwareClaims(claims, from, challenge).version, OLDEST_PEER_VERSION) >= 0
}

/** Requests and verifies the node's signed software claims (UPD-2). Throws `compute/claims` if they are not acceptable. */
export async function assertSoftware(
  ctx: Context,
  from: NodeId,
  offer: Offer,
  version: string,
): Promise<void> {
  const { claims, challenge } = await requestClaims(ctx, from)
  verifySoftwareClaims(claims, from, { challenge, version, offered: offer.capabilities })
}

async function requestClaims(
  { mesh, random }: Context,
  from: NodeId,
): Promise<{ claims: Uint8Array; challenge: Uint8Array }> {
  const challenge = random.bytes(CHALLENGE_BYTES)
  const { maxResponseBytes } = PROTOCOL_LIMITS.claims
  const question = encode({ v: 1, challenge })
  const claims = await mesh.request(from, COMPUTE_PROTOCOL_IDS.claims, question, { maxResponseBytes })
  return { claims, challenge }
}
