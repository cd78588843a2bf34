import type { Requester, Worker } from '@askee/compute'
import type { Libp2pMeshInit } from '@askee/network'

/** Decides which peers may fetch a block from this node, and how fast. Until `delegateTo` is called, it refuses all peers. */
export interface BlockServingPolicy extends Required<Pick<Libp2pMeshInit, 'mayFetch' | 'paceServing'>> {
  /**
   * Lets the requester and the worker decide from now on. They depend on the mesh, so they do not exist when the mesh is
   * created.
   */
  delegateTo(owners: BlockOwners): void
}

interface BlockOwners {
  readonly requester: Pick<Requester, 'mayFetch'>
  readonly worker: Pick<Worker, 'mayFetch' | 'paceServing'>
}

export function createBlockServingPolicy(): BlockServingPolicy {
  let owners: BlockOwners | undefined
  return {
    delegateTo(next) {
      owners = next
    },
    mayFetch: (peer, digest) =>
      owners !== undefined &&
      (owners.requester.mayFetch(peer, digest) || owners.worker.mayFetch(peer, digest)),
    paceServing: async (peer, digest, bytes, signal) =>
      owners?.worker.paceServing(peer, digest, bytes, signal),
  }
}
