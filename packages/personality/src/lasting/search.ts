import { type Mesh, type Milliseconds, orUndefined, type Timestamp } from '@askee/core'
import type { NodeContext } from '@askee/data-directory'
import type { RecoveryCode } from '@askee/discovery'
import { isCurrentFragment, LastingFragmentClient } from '@askee/fragments'
import { deriveLastingKeys, type LastingContent } from './content.ts'

/** A new peer enters the routing table only after it has identified itself. A peer behind a relay never does. */
const ROUTING_TABLE_WAIT: Milliseconds = 3000
const POLL_INTERVAL: Milliseconds = 100

export interface FoundFragment {
  readonly at: Timestamp
  readonly holders: number
  readonly content: LastingContent
}

/** Enters the mesh at a code's addresses, and returns the newest lasting fragment, unless that is a withdrawal. */
export async function findLastingFragment(
  { mesh, clock, timers, random }: NodeContext & { readonly mesh: Mesh },
  { seed, addresses }: RecoveryCode,
  signal: AbortSignal,
): Promise<FoundFragment | undefined> {
  const { owner, open } = deriveLastingKeys(seed, random)
  const connected = new Set(mesh.peers())
  const dialed = (
    await Promise.all(addresses.map((address) => mesh.dial(address, signal).catch(() => [])))
  ).flat()
  // Otherwise this computer would stay connected to the old one's holders for ever.
  for (const peer of dialed) if (!connected.has(peer)) mesh.forget?.(peer)
  const deadline = clock.monotonic() + (dialed.length > 0 ? ROUTING_TABLE_WAIT : 0)
  while (mesh.closestKnown(owner.publicKey, 1).length === 0 && clock.monotonic() < deadline)
    await timers.sleep(POLL_INTERVAL, signal)
  const client = new LastingFragmentClient(mesh, clock)
  const candidates = await client.lookUpCandidates(owner.id, signal)
  const versions = await client.fetch(owner.id, [...dialed, ...candidates], signal)
  signal.throwIfAborted()
  const newest = versions.find((version) => isCurrentFragment(version, clock.now()))
  // Content that this version cannot read must not prevent the restore of the standing.
  const content = orUndefined(() => newest?.sealed && open(newest.sealed))
  if (newest === undefined || !content) return undefined
  return {
    at: newest.at,
    holders: versions.filter(({ at }) => at === newest.at).length,
    content,
  }
}
