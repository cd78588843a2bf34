import type { RecoveryView } from '@askee/client'
import { AskeeError, type Mesh, type NodeId, type Startable } from '@askee/core'
import { publicKeyFromNodeId } from '@askee/keys'
import { createKeeper } from '@askee/recovery'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { stateFile } from '../../runtime/state-file.ts'
import type { AgentStores } from '../../runtime/stores.ts'

/** Backups of other nodes that this machine's person agreed to keep. */
export interface BackupHosting extends Startable {
  list(): RecoveryView['keeps']
  /**
   * The person's word; written into the audit log. With 0 bytes all that is kept for the node is erased.
   * @throws AskeeError `keys/node-id`, `recovery/unknown-node`
   */
  allow(node: string, maxBytes: number): Promise<void>
}

const keptSchema = z.strictObject({
  nodes: z.array(z.strictObject({ node: z.string().max(64), maxBytes: z.number().positive() })).max(1000),
})

/** Name of the file with the person's word. */
export const BACKUP_HOSTING_FILE = 'keeping'

export function openBackupHosting(
  base: AgentContext,
  { audit }: Pick<AgentStores, 'audit'>,
  mesh: Mesh,
): BackupHosting {
  const file = stateFile(base, BACKUP_HOSTING_FILE, keptSchema)
  const keeper = createKeeper({ mesh, folder: base.paths.kept })
  return {
    list: () => keeper.list().map((kept) => ({ ...kept })),
    async allow(id, maxBytes) {
      // Refuses what is no id.
      publicKeyFromNodeId(id)
      const node = id as NodeId
      if (maxBytes === 0 && !keeper.list().some((kept) => kept.node === node)) {
        throw new AskeeError('recovery/unknown-node', `nothing is kept for ${id}`)
      }
      const content = { node, maxBytes }
      await audit.append({ action: 'recovery.keeping-set', subject: node, outcome: 'done', content })
      await keeper.allow(node, maxBytes)
      file.write({ nodes: keeper.list().map((kept) => ({ node: kept.node, maxBytes: kept.maxBytes })) })
    },
    async start() {
      const kept = file.read()
      // Nobody knows what a person said whose word cannot be read: nothing more is kept until it is said again.
      const nodes = kept === undefined || kept === 'damaged' ? [] : kept.nodes
      await keeper.start(new Map(nodes.map(({ node, maxBytes }) => [node as NodeId, maxBytes])))
    },
    stop: async () => keeper.stop(),
  }
}
