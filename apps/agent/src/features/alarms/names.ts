import type { ConsentRegistry } from '@askee/consent'
import type { NodeId } from '@askee/core'
import type { Requester } from '@askee/requester'

/** Looks up the names of nodes. A node without a name is missing from the result. */
export type NameLookup = (nodes: readonly NodeId[]) => ReadonlyMap<NodeId, string>

/** A node's name is the user's label for it, or else the name in a consent that the user gave it, or else its own. */
export function createNameLookup(
  self: NodeId,
  consents: ConsentRegistry,
  requester: Pick<Requester, 'admission'>,
): NameLookup {
  return (nodes) => {
    // Listing the members is slow in a large project, and an alarm about backups can stay open for weeks.
    if (nodes.every((node) => node === self)) return new Map()
    const members = requester.admission.members(nodes)
    // A thief of the key can sign invitations with any name, so unanswered ones do not count.
    const given = consents.list().filter(({ tokens }) => tokens.length > 0)
    const names = new Map<NodeId, string>()
    for (const { node, name } of members) if (name) names.set(node, name)
    for (const { manifest } of given) if (manifest.name) names.set(manifest.requester, manifest.name)
    for (const { node, label } of members) if (label) names.set(node, label)
    return names
  }
}
