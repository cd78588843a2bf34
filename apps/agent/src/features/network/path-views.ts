import { isBlockedPath, type NodeStatusView, type PeerPathView } from '@askee/client'
import type { NodeId } from '@askee/core'
import { explainPath, type PeerPath } from '@askee/network'

const WORST_FIRST: readonly PeerPath['kind'][] = ['signaling', 'relayed', 'direct']

/**
 * Returns the status's fields about paths, with at most `limit` paths.
 * @param needsPath whether tasks may wait for the peer
 */
export function summarizePaths(
  paths: readonly PeerPath[],
  limit: number | undefined,
  needsPath: (peer: NodeId) => boolean,
): Pick<NodeStatusView, 'paths' | 'blockedPeers'> {
  const toView = (path: PeerPath): PeerPathView => ({ ...path, ...explainPath(path) })
  const sorted = WORST_FIRST.flatMap((kind) => paths.filter((path) => path.kind === kind))
  const blocked = paths.filter((path) => isBlockedPath(path) && needsPath(path.node))
  return {
    paths: sorted.slice(0, limit).map(toView),
    ...(blocked[0] && { blockedPeers: { count: blocked.length, example: toView(blocked[0]) } }),
  }
}

/**
 * Creates the test for whether tasks may wait for a peer. That holds for a project only under a live consent, and never for
 * a fellow volunteer. A researcher cannot recognize its volunteers before they have a path, so it counts every other peer.
 */
export function createPathFilter(
  consents: readonly { live: boolean; manifest: { requester: NodeId } }[],
  hasRunningJobs: boolean,
): (peer: NodeId) => boolean {
  const projects = Map.groupBy(consents, ({ manifest }) => manifest.requester)
  return (peer) => hasRunningJobs || (projects.get(peer)?.some(({ live }) => live) ?? projects.size === 0)
}
