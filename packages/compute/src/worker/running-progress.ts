import { decode, encode, type Mesh, type Milliseconds, type NodeId } from '@askee/core'
import type { RunningTaskProgress } from '../api.ts'
import { type CampaignStatus, campaignStatusSchema } from '../protocol/campaign-status.ts'
import type { ProtocolFeature } from '../protocol/features.ts'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '../protocol/names.ts'
import type { ConsentBandwidthLimiter } from './consent-bandwidth.ts'
import type { LeaseDataStore } from './lease-data-store.ts'
import type { WorkerLease } from './state.ts'

/** Approximate size of a status request and its response. */
const MESSAGE_BYTES = 256
const TIMEOUT: Milliseconds = 3000

export interface ProgressEstimationComponents {
  readonly mesh: Mesh
  readonly bandwidth: ConsentBandwidthLimiter
  readonly leaseData: LeaseDataStore
  readonly supports: (requester: NodeId, feature: ProtocolFeature) => boolean
}

/** Estimates the progress of the running tasks, with one status request per campaign. Never rejects. */
export async function estimateRunningTaskProgress(
  components: ProgressEstimationComponents,
  leases: readonly WorkerLease[],
): Promise<RunningTaskProgress[]> {
  const running = leases.filter(({ stage }) => stage === 'running' || stage === 'fetching')
  const byCampaign = [...Map.groupBy(running, ({ campaign }) => campaign).values()].map(async (own) => {
    const status = await askStatus(components, own[0] as WorkerLease)
    return own.map(({ id, campaign }): RunningTaskProgress => {
      const { fuel = 0n, cpuTime = 0, limit } = components.leaseData.get(id)?.position ?? {}
      // A module without checkpoints reports no fuel while it runs.
      const isKnown = status !== null && status.medianFuel > 0 && fuel > 0n
      return {
        lease: id,
        campaign,
        cpuTimeMs: cpuTime,
        limitMs: limit,
        estimate: isKnown ? Number(fuel) / status.medianFuel : null,
        status: status && { tasks: status.tasks, decided: status.decided },
      }
    })
  })
  return (await Promise.all(byCampaign)).flat()
}

async function askStatus(
  { mesh, bandwidth, supports }: ProgressEstimationComponents,
  { requester, campaign, consent }: WorkerLease,
): Promise<CampaignStatus | null> {
  if (!supports(requester, 'campaign-status')) return null
  const { maxResponseBytes } = PROTOCOL_LIMITS.campaignStatus
  try {
    await bandwidth.take(consent, MESSAGE_BYTES, 'message', { within: TIMEOUT })
    const answer = await mesh.request(
      requester,
      COMPUTE_PROTOCOL_IDS.campaignStatus,
      encode({ v: 1, campaign }),
      {
        timeout: TIMEOUT,
        maxResponseBytes,
      },
    )
    return decode(answer, campaignStatusSchema, maxResponseBytes)
  } catch {
    // The task runs on without its requester, and its CPU time is still shown.
    return null
  }
}
