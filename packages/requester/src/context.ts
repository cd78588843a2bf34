import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import {
  AskeeError,
  type CampaignId,
  decode,
  encode,
  isDiskFull,
  type LeaseId,
  type NodeId,
} from '@askee/core'
import type { z } from 'zod'
import type { AdmissionRegistry } from './admission/registry.ts'
import type { Campaign } from './campaigns/campaign.ts'
import type { CoordinatorLoop } from './campaigns/loop.ts'
import type { RequesterComponents } from './components.ts'
import type { LeaseRecord } from './coordinator/state/state.ts'
import type { History } from './history/history.ts'
import type { ResolvedRequesterInit } from './init.ts'
import type { Journal } from './journal/journal.ts'
import type { OutputStore } from './transfers/outputs.ts'
import type { TransferMonitor } from './transfers/transfer-monitor.ts'
import type { AttributionStore } from './volunteers/attributions.ts'

/** What the services of a started requester share. */
export interface RequesterContext extends RequesterComponents {
  readonly init: ResolvedRequesterInit
  readonly admission: AdmissionRegistry
  readonly attributions: AttributionStore
  readonly journal: Journal
  readonly outputs: OutputStore
  readonly transfers: TransferMonitor
  readonly history: History
  readonly loop: CoordinatorLoop
  /** Returns the campaign if it is still running or has undelivered settlements. */
  readonly find: (id: CampaignId) => Campaign | undefined
  /** Whether the node has registered for any of this requester's campaigns. */
  readonly isRegistered: (node: NodeId) => boolean
}

/** Handles a protocol that only registered nodes may use, until the returned function is called. */
export function handleForRegistered<Schema extends z.ZodType>(
  { mesh, isRegistered }: RequesterContext,
  protocol: keyof typeof PROTOCOL_LIMITS & keyof typeof COMPUTE_PROTOCOL_IDS,
  schema: Schema,
  respond: (from: NodeId, message: z.output<Schema>) => object,
): () => void {
  const limits = PROTOCOL_LIMITS[protocol]
  return mesh.handle(COMPUTE_PROTOCOL_IDS[protocol], limits, async ({ from, body }) => {
    if (!isRegistered(from))
      throw new AskeeError('compute/not-registered', 'the computer has not offered itself for any job')
    return encode(respond(from, decode(body, schema, limits.maxRequestBytes)))
  })
}

/** Returns the error with which to refuse a request. A full disk gets a code that no volunteer takes for its own fault. */
export function toRefusal(error: unknown): unknown {
  if (!isDiskFull(error)) return error
  return new AskeeError('compute/journal', 'the request could not be stored', {}, { cause: error })
}

/** Returns the lease that a message names. Throws `compute/no-lease` unless the sender holds it. */
export function requireLease(
  { find }: RequesterContext,
  from: NodeId,
  message: { readonly campaign: CampaignId; readonly lease: LeaseId },
): { campaign: Campaign; lease: LeaseRecord } {
  const campaign = find(message.campaign)
  const lease = campaign?.state.leases.get(message.lease)
  if (campaign !== undefined && lease?.node === from) return { campaign, lease }
  throw new AskeeError('compute/no-lease', 'the computer has no such lease')
}
