import type { RecoverableView } from '@askee/client'
import { type Mesh, type Milliseconds, type NodeId, orUndefined, type Timestamp } from '@askee/core'
import type { NodeContext } from '@askee/data-directory'
import { getPeerId, type RecoveryCode } from '@askee/discovery'
import { isCurrentFragment, LastingFragmentClient } from '../fragments/index.ts'
import { deriveLastingKeys, type LastingContent } from './content.ts'

/** A new peer enters the routing table only after it has identified itself. A peer behind a relay never does. */
const ROUTING_TABLE_WAIT: Milliseconds = 3000
const POLL_INTERVAL: Milliseconds = 100

interface FoundFragment {
  readonly at: Timestamp
  readonly holders: number
  readonly content: LastingContent
}

/**
 * Enters the mesh at a code's addresses, and returns the newest lasting fragment, or why there is none if that is known.
 * @param ownProjects the nodes to which this computer stays connected afterwards
 */
export async function findLastingFragment(
  { mesh, clock, timers, random }: NodeContext & { readonly mesh: Mesh },
  { seed, addresses }: RecoveryCode,
  ownProjects: readonly NodeId[],
  signal: AbortSignal,
): Promise<FoundFragment | RecoverableView['missing']> {
  const { owner, open } = deriveLastingKeys(seed, random)
  const kept = new Set([...mesh.peers(), ...ownProjects])
  const others = addresses.filter((address) => getPeerId(address) !== mesh.self)
  const dialed = (
    await Promise.all(others.map((address) => mesh.dial(address, signal).catch(() => [])))
  ).flat()
  // Otherwise this computer would stay connected to the old one's holders for ever, and report those that are off.
  // An address that failed may contain an invalid id.
  for (const peer of new Set([...dialed, ...others.flatMap((address) => getPeerId(address) ?? [])]))
    if (!kept.has(peer)) orUndefined(() => mesh.forget?.(peer))
  const deadline = clock.monotonic() + (dialed.length > 0 ? ROUTING_TABLE_WAIT : 0)
  while (mesh.closestKnown(owner.publicKey, 1).length === 0 && clock.monotonic() < deadline)
    await timers.sleep(POLL_INTERVAL, signal)
  const client = new LastingFragmentClient(mesh, clock, timers)
  const candidates = await client.lookUpCandidates(owner.id, signal)
  const versions = await client.fetch(owner.id, [...dialed, ...candidates], signal)
  signal.throwIfAborted()
  const newest = versions.find((version) => isCurrentFragment(version, clock.now()))
  if (newest?.sealed === null) return 'withdrawn'
  if (versions.length + dialed.length + mesh.peers().length === 0) return 'unreachable'
  // Content that this version cannot read must not prevent the restore of the standing.
  const content = orUndefined(() => newest?.sealed && open(newest.sealed))
  if (newest === undefined || !content) return undefined
  return {
    at: newest.at,
    holders: versions.filter(({ at }) => at === newest.at).length,
    content,
  }
}
