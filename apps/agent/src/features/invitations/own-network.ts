/** Detects invitations that cannot work here, because their addresses belong to another private network. */
import { isIP } from 'node:net'
import type { StateReasonView } from '@askee/client'
import type { ConsentEntry } from '@askee/consent'
import type { NodeId } from '@askee/core'
import { getHost, getPeerId, isForOwnNetwork, OWN_NETWORK_TEXT } from '@askee/discovery'
import { isInLocalSubnet, type Libp2pMesh } from '@askee/network'

const LOOPBACK_HOST = /^(127\.|::1$)/

interface OwnNetworkContext {
  readonly entries: readonly ConsentEntry[]
  readonly mesh: Pick<Libp2pMesh, 'isConnected' | 'firstPeers'>
  peersOf(invitation: string): string[]
  hasWorkedFor(requester: NodeId): boolean
}

/** Whether all hosts are IP addresses outside this computer's subnets. Many homes use the same subnet, so false proves nothing. */
function isOutside(peers: readonly string[]): boolean {
  return !peers
    .map(getHost)
    .some((host) => isIP(host) === 0 || (!LOOPBACK_HOST.test(host) && isInLocalSubnet(host)))
}

/** Warns before the user agrees. It dials nothing, because opening a link must not reveal this computer to the project. */
export function listOwnNetworkWarnings(peers: readonly string[]): { code: string; text: string }[] {
  if (!isForOwnNetwork(peers) || !isOutside(peers)) return []
  const text = `${OWN_NETWORK_TEXT} This computer seems to be in another one, so ask the sender for a web link.`
  return [{ code: 'own-network', text }]
}

/**
 * Adds `work/own-network` for each project whose private addresses have failed. Like a standing, it is shown in every state. A
 * project in this subnet that has had work from this computer is more likely switched off, and gets no such reason.
 */
export function addOwnNetworkReasons(
  reasons: readonly StateReasonView[],
  { entries, mesh, peersOf, hasWorkedFor }: OwnNetworkContext,
): StateReasonView[] {
  const projects = Map.groupBy(
    entries.filter(({ live }) => live),
    ({ manifest }) => manifest.requester,
  )
  const hasFailed = (requester: NodeId): boolean =>
    (mesh.firstPeers?.() ?? []).some(
      ({ address, state }) => state === 'failed' && getPeerId(address) === requester,
    )
  const added = [...projects].flatMap(([requester, consents]): StateReasonView[] => {
    if (mesh.isConnected(requester)) return []
    const peers = consents.flatMap(({ id }) => peersOf(id))
    if (!isForOwnNetwork(peers) || !hasFailed(requester)) return []
    if (hasWorkedFor(requester) && !isOutside(peers)) return []
    const since = Math.max(...consents.map(({ changed }) => changed))
    const project = consents.at(-1)?.manifest.name ?? null
    const unmeasured = { until: null, measured: null, threshold: null }
    return [{ code: 'work/own-network', source: 'work', action: 'wait', since, project, ...unmeasured }]
  })
  // If no project can be reached, the rules are not what keeps this computer from working.
  const firstRule =
    added.length === projects.size ? reasons.findIndex(({ source }) => source === 'rules') : -1
  return reasons.toSpliced(firstRule < 0 ? reasons.length : firstRule, 0, ...added)
}
