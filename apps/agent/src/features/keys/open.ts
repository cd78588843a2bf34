import { sealLog } from '@askee/audit'
import type { MarkerService } from '@askee/behavior'
import type { Mesh } from '@askee/core'
import type { AgentContext } from '../../runtime/context.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import type { KnownPeers } from '../network/known-peers.ts'
import { type OwnerRootService, openOwnerRoot } from './owner-root.ts'
import { createNodeKeyService, type NodeKeyService } from './service.ts'

export interface KeyServicesComponents {
  readonly mesh: Mesh
  readonly knownPeers: KnownPeers
  readonly markers: MarkerService | null
}

export interface KeyServices {
  readonly nodeKeys: NodeKeyService
  readonly ownerRoot: OwnerRootService
}

/**
 * Opens this node's rotating keys and its binding to an owner root. Nothing is sent before the keys are started.
 * @throws AskeeError `agent/owner-root`, `keys/*`, `codec/*`
 */
export async function openKeyServices(
  { secrets, clock, timers, random, logger }: AgentContext,
  { audit, auditDatabase: database }: AgentStores,
  { mesh, knownPeers, markers }: KeyServicesComponents,
): Promise<KeyServices> {
  const { node: identity, keyStore: store } = secrets
  const root = await openOwnerRoot({ identity, store, audit, clock })
  const ports = { clock, timers, random, logger }
  const nodeKeys = createNodeKeyService({
    ...ports,
    identity,
    owner: secrets.owner.id,
    store,
    mesh,
    audit,
    sealLog: (key, next) => sealLog({ log: audit, database, node: identity.id, clock }, key, next),
    isKnown: knownPeers.isKnown,
    formOf: markers?.formOf,
    isAdmitted: (id) => root.tie()?.root === id || knownPeers.isAdmitted(id),
  })
  return {
    nodeKeys,
    ownerRoot: { ...root, publish: (document) => nodeKeys.identityRevocations.publish(document) },
  }
}
