import { verifyManifest } from '@askee/compute-protocol/manifest'
import { sharedImageOf } from '@askee/compute-protocol/shared-image'
import { reservedOutputBytes } from '@askee/compute-protocol/task-limits'
import type { Timestamp } from '@askee/core'
import type { ExecutionContext } from '../execution/execution.ts'
import { LEASE_OVERHEAD_BYTES } from '../limits/capacity.ts'
import { consentRefusal } from '../limits/consent-admission.ts'
import type { RestoredLease } from './lease-journal.ts'
import type { WorkerLease } from './state.ts'

/** Takes up the leases and results from before a restart. It needs no network: heartbeats later notify the requesters. */
export async function restoreLeases(context: ExecutionContext): Promise<void> {
  const { journal, saved } = context
  const stored = new Map((await journal.restore()).map((record) => [record.lease, record]))
  // A lease that the journal does not retain is stored only with its checkpoint.
  for (const { manifest, left, ...task } of saved.read()) {
    if (stored.has(task.lease) || journal.isDeferred(task.lease)) continue
    const unknown = { checkpoint: null, isBuffered: false, receipts: [], result: null }
    stored.set(task.lease, { ...task, ...unknown, signed: verifyManifest(manifest), expiresIn: left })
  }
  addRestoredLeases(context, stored.values())
}

/** Takes up the stored results whose consent was resumed, or whose output has become readable. */
export async function restoreDeferredResults(context: ExecutionContext): Promise<void> {
  const records = await context.journal.restoreDeferred()
  if (records.length > 0) addRestoredLeases(context, records)
}

function addRestoredLeases(context: ExecutionContext, records: Iterable<RestoredLease>): void {
  const { journal, saved, leases, leaseData, storage, clock } = context
  const now = clock.now()
  const restored: WorkerLease[] = []
  for (const record of records) {
    const { signed, consent, task, input, bytes, checkpoint, result } = record
    const lease = toLease(record, now)
    const refusal = consentRefusal(context, signed.manifest, consent)
    // A requester could have reused the id of a deferred lease for another task.
    if (now >= lease.deadline || refusal !== null || leases.get(lease.id) !== undefined) {
      result?.release()
      if (refusal !== 'consent/suspended' || !journal.defer(lease.id, refusal)) journal.forget(lease.id)
      saved.detach(lease)
      continue
    }
    leaseData.add(lease.id, { signed, consent, task, input, bytes, saved: checkpoint }, result)
    if (result !== null) saved.forget(lease)
    else storage.promise(lease.id, consent, storage.resultBytes(reservedOutputBytes(signed.manifest)))
    restored.push({ ...lease, ...(saved.positionOf(lease).fuel > 0n && { startOrder: 0 }) })
  }
  leases.step({ type: 'restored', now, leases: restored })
}

function toLease({ signed, bytes, result, ...record }: RestoredLease, now: Timestamp): WorkerLease {
  const { manifest } = signed
  return {
    id: record.lease,
    campaign: signed.id,
    task: record.task,
    requester: manifest.requester,
    consent: record.consent,
    module: manifest.module,
    shared: sharedImageOf(manifest),
    acceptedAt: 0,
    duration: record.expiresIn,
    expires: now,
    deadline: manifest.deadline,
    bytes:
      LEASE_OVERHEAD_BYTES +
      (result?.outputBytes ?? (bytes?.byteLength ?? 0) + reservedOutputBytes(manifest)),
    peakBytes: 0,
    startOrder: null,
    isBuffered: record.isBuffered === true,
    ...(result === null
      ? { stage: 'queued' }
      : { stage: 'committed', fuel: result.fuel, receipts: record.receipts }),
    since: now,
  }
}
