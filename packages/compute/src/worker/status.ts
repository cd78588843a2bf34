import type { LeaseId, Milliseconds, NodeId } from '@askee/core'
import type { WorkerStatus } from '../api.ts'
import { taskIdOf } from '../protocol/task-id.ts'
import type { LeaseData } from './lease-data.ts'
import type { WorkerState } from './state.ts'

export function buildWorkerStatus(
  { config, leases, completed, failed, refused, credit }: WorkerState,
  dataOf: (lease: LeaseId) => Pick<LeaseData, 'signed' | 'ends'> | undefined,
  worked: ReadonlyMap<NodeId, Milliseconds>,
): WorkerStatus {
  return {
    slots: config.slots,
    leases: [...leases.values()].map((lease) => {
      const data = dataOf(lease.id)
      const manifest = data?.signed.manifest
      return {
        lease: lease.id,
        campaign: lease.campaign,
        task: taskIdOf(lease.campaign, lease.task),
        requester: lease.requester,
        consent: lease.consent,
        module: lease.module,
        purpose: manifest?.purpose ?? '',
        kind: manifest?.kind ?? 'scientific-compute',
        state: lease.stage,
        since: lease.since,
        wallTime: manifest?.resources.wallTime ?? 0,
        ends: lease.stage === 'running' ? (data?.ends ?? null) : null,
      }
    }),
    completed,
    failed,
    refused,
    credit: new Map(credit),
    worked,
  }
}
