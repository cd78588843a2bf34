import { AskeeError, decode, type NodeId } from '@askee/core'
import { signSoftwareClaims } from '../protocol/claims.ts'
import { claimsQuestionSchema } from '../protocol/messages.ts'
import { PROTOCOL_LIMITS, PROTOCOLS } from '../protocol/names.ts'
import type { WorkerComponents } from './components.ts'

/**
 * Registers the handler that returns this node's signed software claims. A requester gets the claims only while this node is
 * making an offer to that requester (CON-1).
 * @returns a function that unregisters the handler
 */
export function registerClaimsHandler(
  { mesh, identity, executor }: Pick<WorkerComponents, 'mesh' | 'identity' | 'executor'>,
  version: string,
  isOffering: (requester: NodeId) => boolean,
): () => void {
  return mesh.handle(PROTOCOLS.claims, PROTOCOL_LIMITS.claims, async ({ from, body }) => {
    if (!isOffering(from)) {
      throw new AskeeError('compute/not-offered', 'nothing is offered to this requester now')
    }
    const { challenge } = decode(body, claimsQuestionSchema, PROTOCOL_LIMITS.claims.maxRequestBytes)
    const { engine, tier } = executor.describe()
    return signSoftwareClaims(identity, { version, engine, tier, challenge })
  })
}
