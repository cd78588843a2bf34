import { isBlockedPath, type NodeStatusView, type PeerPathView } from '@askee/client'
import { explainPath, type PeerPath } from '@askee/network'

const WORST_FIRST: readonly PeerPath['kind'][] = ['signaling', 'relayed', 'direct']

/**
 * Returns the status's fields about paths, with at most `limit` paths.
 * @param needsPath whether tasks may wait for the peer. Two volunteers of a project need no path to each other
 */
export function summarizePaths(
  paths: readonly PeerPath[],
  limit: number | undefined,
  needsPath: (peer: PeerPath['node']) => boolean,
): Pick<NodeStatusView, 'paths' | 'blockedPeers'> {
  const toView = (path: PeerPath): PeerPathView => ({ ...path, ...explainPath(path) })
  const sorted = WORST_FIRST.flatMap((kind) => paths.filter((path) => path.kind === kind))
  const blocked = paths.filter((path) => isBlockedPath(path) && needsPath(path.node))
  return {
    paths: sorted.slice(0, limit).map(toView),
    ...(blocked[0] && { blockedPeers: { count: blocked.length, example: toView(blocked[0]) } }),
  }
}
