import { type CampaignStatus, campaignStatusSchema } from '@askee/compute-protocol/campaign-status'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import { taskIdOf } from '@askee/compute-protocol/task-id'
import { decode, encode, type Milliseconds, type NodeId } from '@askee/core'
import type { RunningTaskProgress, WorkerStatus } from '../api.ts'
import type { WorkerContext } from '../context.ts'
import { countUsableSlots } from '../execution/scheduler.ts'
import { isActive, type WorkerLease } from '../leases/lease.ts'
import { STATUS_TIMEOUT } from '../timing.ts'

/** Approximate size of a status request and its response. */
const MESSAGE_BYTES = 256

/** The API has fewer states than a lease has stages. */
const PUBLIC_STAGES = {
  queued: 'queued',
  blocked: 'queued',
  fetching: 'fetching',
  ready: 'fetching',
  starting: 'fetching',
  running: 'running',
  finished: 'fetching',
  committed: 'committed',
  revealed: 'revealed',
} as const

export function buildWorkerStatus(context: WorkerContext, worked: Map<NodeId, Milliseconds>): WorkerStatus {
  const { completed, failed, refused, credit } = context.leases.state
  // Tasks in progress come first, because displays show only the start of a long list.
  const rank = (lease: WorkerLease): number => (isActive(lease) ? 0 : 1)
  const leases = context.leases
    .all()
    .sort((a, b) => rank(a) - rank(b))
    .map((lease) => {
      const manifest = context.leaseData.get(lease.id)?.signed.manifest
      return {
        lease: lease.id,
        campaign: lease.campaign,
        task: taskIdOf(lease.campaign, lease.task),
        requester: lease.requester,
        consent: lease.consent,
        module: lease.module,
        purpose: manifest?.purpose ?? '',
        kind: manifest?.kind ?? 'scientific-compute',
        state: PUBLIC_STAGES[lease.stage],
        since: lease.since,
        wallTime: manifest?.resources.wallTime ?? 0,
        ends: lease.stage === 'running' ? (context.runs.get(lease.id)?.ends ?? null) : null,
      }
    })
  return {
    slots: countUsableSlots(context.leases.state),
    leases,
    completed,
    failed,
    refused,
    credit: new Map(credit),
    worked,
  }
}

/** Estimates the progress of the running tasks, with one status request per campaign. Never rejects. */
export async function estimateRunningTaskProgress(context: WorkerContext): Promise<RunningTaskProgress[]> {
  const running = [...context.leases.state.live.values()].filter(isActive)
  const byCampaign = [...Map.groupBy(running, ({ campaign }) => campaign).values()].map(async (own) => {
    const status = await requestStatus(context, own[0] as WorkerLease)
    return own.map(({ id, campaign }): RunningTaskProgress => {
      const { fuel = 0n, cpuTime = 0, limit } = context.runs.get(id)?.position ?? {}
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

async function requestStatus(context: WorkerContext, lease: WorkerLease): Promise<CampaignStatus | null> {
  if (!context.isRegisteredWith(lease.requester)) return null
  const options = {
    timeout: STATUS_TIMEOUT,
    maxResponseBytes: PROTOCOL_LIMITS.campaignStatus.maxResponseBytes,
  }
  try {
    await context.bandwidth.take(lease.consent, MESSAGE_BYTES, 'message', { within: STATUS_TIMEOUT })
    const body = encode({ v: 1, campaign: lease.campaign })
    const reply = await context.mesh.request(
      lease.requester,
      COMPUTE_PROTOCOL_IDS.campaignStatus,
      body,
      options,
    )
    return decode(reply, campaignStatusSchema, options.maxResponseBytes)
  } catch {
    // The task runs on without its requester, and its CPU time is still shown.
    return null
  }
}
