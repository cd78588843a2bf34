import { COMPUTE_PROTOCOL_IDS } from '@askee/compute'
import { errorCode, type Mesh, type NodeId } from '@askee/core'

const SAMPLE_PEERS = 32
/** Enough to open a stream and ask at a round trip of one second. */
const PROBE_TIMEOUT_MS = 3000

/**
 * Returns a function that checks whether a sample of the connected peers accepts large outputs. A node that does not cannot
 * read such a campaign's manifest, so it never sends the offer that would list its features. It also lacks the protocol
 * `chunks`, which came with the same release. Any other response to an empty request therefore shows the feature.
 */
export function createLargeOutputProbe(mesh: Pick<Mesh, 'peers' | 'request'>): () => Promise<boolean> {
  // A peer with the protocol is asked only once, because it limits the rate of requests.
  let answers = new Map<NodeId, Promise<boolean>>()
  const ask = async (peer: NodeId): Promise<boolean> =>
    (await answers.get(peer)) ||
    mesh.request(peer, COMPUTE_PROTOCOL_IDS.chunks, new Uint8Array(), { timeout: PROBE_TIMEOUT_MS }).then(
      () => true,
      (error: unknown) => errorCode(error) !== 'mesh/unsupported-protocol',
    )
  return async () => {
    const sample = mesh.peers().slice(0, SAMPLE_PEERS)
    answers = new Map(sample.map((peer) => [peer, ask(peer)]))
    return (await Promise.all(answers.values())).every(Boolean)
  }
}
