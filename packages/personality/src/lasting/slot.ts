/** Reads and replaces the versions at one address of a lasting fragment. */
import { type NodeId, orUndefined, type Timestamp } from '@askee/core'
import { isPostdated, type LastingFragmentClient, signLastingFragment } from '../fragments/index.ts'
import type { PublishedVersion } from './backup.ts'
import type { LastingContentDraft, LastingKeys } from './content.ts'

export interface Slot {
  /** Whether any node has a version or a withdrawal. */
  readonly isFound: boolean
  /** The readable versions since the last withdrawal, newest first. */
  readonly versions: readonly PublishedVersion[]
  /** The nodes that have a version other than a withdrawal. */
  readonly holders: readonly NodeId[]
  readonly asked: readonly NodeId[]
  /** Stores a new version, or a withdrawal, at the closest nodes and wherever a version was. Returns its holders. */
  replace(content: LastingContentDraft | null): Promise<NodeId[]>
}

export interface SlotOptions {
  readonly client: LastingFragmentClient
  /** The nodes that get a copy in addition to the closest ones. */
  readonly preferred: readonly NodeId[]
  readonly formerHolders: readonly NodeId[]
  readonly now: () => Timestamp
  readonly signal: AbortSignal
}

export async function readSlot({ owner, seal, open }: LastingKeys, options: SlotOptions): Promise<Slot> {
  const { client, preferred, formerHolders, now, signal } = options
  const candidates = await client.lookUpCandidates(owner.id, signal)
  const found = await client.fetch(owner.id, [...preferred, ...formerHolders, ...candidates], signal)
  const valid = found.filter(({ at }) => !isPostdated(at, now()))
  const withdrawnAt = valid.find(({ sealed }) => sealed === null)?.at ?? -1
  const distinct = [...new Map(valid.map((version) => [version.at, version])).values()]
  return {
    isFound: valid.length > 0,
    versions: distinct.flatMap(({ at, sealed }) => {
      const content = at > withdrawnAt && orUndefined(() => sealed && open(sealed))
      return content ? { at, content } : []
    }),
    holders: found.flatMap(({ holder, sealed }) => (sealed === null ? [] : holder)),
    asked: [...new Set([...preferred, ...candidates])],
    async replace(content) {
      const at = Math.max(Math.floor(now()), (valid[0]?.at ?? 0) + 1)
      const fragment = signLastingFragment(owner, at, content && seal(content))
      const place = async (nodes: readonly NodeId[], copies?: number): Promise<NodeId[]> =>
        (await client.place(fragment, nodes, signal, copies)).holders
      // A project charges a fragment to its first sender, which must not be one of its holders.
      const first = await place(preferred, preferred.length)
      const closest = await place(candidates.filter((node) => !preferred.includes(node)))
      const others = found
        .map(({ holder }) => holder)
        .filter((node) => !preferred.includes(node) && !closest.includes(node))
      return [...first, ...closest, ...(await place(others, others.length))]
    },
  }
}
