import { AskeeError, decode, type NodeId } from '@askee/core'
import { signSoftwareClaims } from '../protocol/claims.ts'
import { claimsQuestionSchema } from '../protocol/messages.ts'
import { PROTOCOL_LIMITS, PROTOCOLS } from '../protocol/names.ts'
import type { WorkerComponents } from './components.ts'

/**
 * Serves this node's signed statement about its software, only to requesters that it is currently making an offer to (CON-1).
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
