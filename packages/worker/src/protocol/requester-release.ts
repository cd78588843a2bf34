import { OUTDATED_PROJECT_CODE } from '@askee/compute-protocol/failure-codes'
import { OLDEST_PEER_VERSION, RELEASE_PROBE_PROTOCOL } from '@askee/compute-protocol/features'
import { AskeeError, errorCode, type NodeId } from '@askee/core'
import type { WorkerContext } from '../context.ts'

export function outdatedRequesterError(): AskeeError {
  const message = `the project runs an Askee older than ${OLDEST_PEER_VERSION}: ask its researcher to update`
  return new AskeeError(OUTDATED_PROJECT_CODE, message)
}

/** Whether the peer lacks a protocol that every supported release serves. Any other failure proves nothing. Never rejects. */
export function probeIsOutdated({ mesh, stopping, init }: WorkerContext, peer: NodeId): Promise<boolean> {
  const options = { signal: stopping(), timeout: init.requestTimeout, maxResponseBytes: 0 }
  return mesh.request(peer, RELEASE_PROBE_PROTOCOL, new Uint8Array(), options).then(
    () => false,
    (error: unknown) => errorCode(error) === 'mesh/unsupported-protocol',
  )
}
