import type { Requester, Worker } from '@askee/compute'
import type { Libp2pMeshInit } from '@askee/network'

/** Decides which peers may fetch a block from this node, and how fast. Until `delegateTo` is called, it refuses all peers. */
export interface BlockServingPolicy extends Required<Pick<Libp2pMeshInit, 'mayFetch' | 'paceServing'>> {
  /** Hands the decisions to the requester and the worker. They need the mesh, and so are created after it and its policy. */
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
