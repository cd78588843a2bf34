import type { AuditLog } from '@askee/audit'
import type { RecoveryStatusView } from '@askee/client'
import { AskeeError, type Mesh, type NodeId, type Startable } from '@askee/core'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import { publicKeyFromNodeId } from '@askee/keys'
import { z } from 'zod'
import { createBackupHost } from '../backup-host.ts'
import { readIfIntact } from './backup-state.ts'

/** Stores the backups of other nodes, within the quota that the user set for each node. */
export interface BackupHostingService extends Startable {
  list(): RecoveryStatusView['keeps']
  /**
   * Sets a node's quota, and records the change in the audit log. A quota of 0 erases that node's backups.
   * @throws AskeeError `keys/node-id`, `recovery/unknown-node`
   */
  allow(node: string, maxBytes: number): Promise<void>
}

const stateSchema = z.strictObject({
  nodes: z.array(z.strictObject({ node: z.string().max(64), maxBytes: z.number().positive() })).max(1000),
})

/** The name of the state file with the quotas. */
export const BACKUP_HOSTING_FILE = 'keeping'

export function openBackupHosting(
  base: NodeContext,
  { audit }: { readonly audit: AuditLog },
  mesh: Mesh,
): BackupHostingService {
  const file = openStateFile(base, BACKUP_HOSTING_FILE, stateSchema)
  const host = createBackupHost({ mesh, folder: base.paths.kept })
  return {
    list: () => [...host.list()],
    async allow(id, maxBytes) {
      // Throws if it is not a valid ID.
      publicKeyFromNodeId(id)
      const node = id as NodeId
      if (maxBytes === 0 && !host.list().some((hosted) => hosted.node === node)) {
        throw new AskeeError('recovery/unknown-node', `nothing is kept for ${id}`)
      }
      const content = { node, maxBytes }
      await audit.append({ action: 'recovery.keeping-set', subject: node, outcome: 'done', content })
      await host.allow(node, maxBytes)
      file.write({ nodes: host.list().map((hosted) => ({ node: hosted.node, maxBytes: hosted.maxBytes })) })
    },
    async start() {
      // If the state file is damaged, accept no backups until the user allows them again.
      const nodes = readIfIntact(file)?.nodes ?? []
      await host.start(new Map(nodes.map(({ node, maxBytes }) => [node as NodeId, maxBytes])))
    },
    stop: async () => host.stop(),
  }
}
