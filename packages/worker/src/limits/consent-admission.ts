import type { Manifest } from '@askee/compute-protocol/manifest'
import { sharedImageOf } from '@askee/compute-protocol/shared-image'
import { reservedOutputBytes } from '@askee/compute-protocol/task-limits'
import type { CoveringConsent } from '@askee/consent'
import { errorCode, type LeaseId } from '@askee/core'
import type { WorkerContext } from '../context.ts'
import { toWorkRequest } from '../execution/consent-guard.ts'
import type { WorkerLease } from '../leases/state.ts'

/** Finds a live consent that covers the campaign and has disk space for one task (CON-1). */
export function findCoveringConsent(context: WorkerContext, manifest: Manifest): CoveringConsent | undefined {
  const { consents, bandwidth, storage, init } = context
  const covering = consents.covering(toWorkRequest(manifest, init.requesterReputation))
  if (covering === undefined) return undefined
  const { id } = covering.claims
  if (!bandwidth.isOpen(id)) return undefined
  // The module must be stored too, however small it is.
  return storage.room(id) < storage.minimumBytes(reservedOutputBytes(manifest)) ? undefined : covering
}

/** Returns the error code with which the consent refuses the campaign, or null if it allows it. */
export function consentRefusal(context: WorkerContext, manifest: Manifest, consent: string): string | null {
  const { consents, bandwidth, storage, init } = context
  try {
    consents.check(consent, toWorkRequest(manifest, init.requesterReputation))
    if (!bandwidth.isOpen(consent)) return 'consent/bandwidth'
    // The consent may have been narrowed since the offer.
    const fits = storage.couldHold(consent, reservedOutputBytes(manifest), sharedImageOf(manifest)?.bytes)
    return fits ? null : 'consent/storage-never'
  } catch (error) {
    return errorCode(error) ?? 'consent/internal'
  }
}

/** Ends each given lease whose consent has ended, and returns these leases. Checks once per campaign and consent (CON-1). */
export function endLeasesWithoutConsent(
  context: WorkerContext,
  leases: readonly WorkerLease[],
): { lease: LeaseId; code: string }[] {
  const now = context.clock.now()
  const ended: { ids: LeaseId[]; code: string }[] = []
  for (const group of Map.groupBy(leases, ({ campaign, consent }) => `${campaign}/${consent}`).values()) {
    const first = group[0] as WorkerLease
    const manifest = context.leaseData.get(first.id)?.signed.manifest
    const code = manifest === undefined ? null : consentRefusal(context, manifest, first.consent)
    if (code !== null) ended.push({ ids: group.map(({ id }) => id), code })
  }
  for (const { ids, code } of ended) context.leases.step({ type: 'consent-ended', now, leases: ids, code })
  return ended.flatMap(({ ids, code }) => ids.map((lease) => ({ lease, code })))
}
