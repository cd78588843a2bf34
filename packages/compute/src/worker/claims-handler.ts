import { AskeeError, decode, type NodeId } from '@askee/core'
import { signSoftwareClaims } from '../protocol/claims.ts'
import { softwareClaimsRequestSchema } from '../protocol/messages.ts'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '../protocol/names.ts'
import type { WorkerComponents } from './components.ts'

/**
 * Registers the handler that returns this node's signed software claims. A requester gets the claims only while this node is
 * making an offer to that requester (CON-1).
 * @returns a function that unregisters the handler
 */
export function registerSoftwareClaimsHandler(
  { mesh, identity, executor }: Pick<WorkerComponents, 'mesh' | 'identity' | 'executor'>,
  version: string,
  isOffering: (requester: NodeId) => boolean,
): () => void {
  return mesh.handle(COMPUTE_PROTOCOL_IDS.claims, PROTOCOL_LIMITS.claims, async ({ from, body }) => {
    if (!isOffering(from)) {
      throw new AskeeError('compute/not-offered', 'nothing is offered to this requester now')
    }
    const { challenge } = decode(body, softwareClaimsRequestSchema, PROTOCOL_LIMITS.claims.maxRequestBytes)
    const { engine, tier } = executor.describe()
    return signSoftwareClaims(identity, { version, engine, tier, challenge })
  })
}
