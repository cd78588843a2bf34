import { OUTDATED_PROJECT_CODE } from '@askee/compute-protocol/failure-codes'
import { isFromFuture, type SignedManifest } from '@askee/compute-protocol/manifest'
import type { AssignmentMessage, AssignmentResponse } from '@askee/compute-protocol/messages'
import { sharedImageOf } from '@askee/compute-protocol/shared-image'
import { reservedOutputBytes } from '@askee/compute-protocol/task-limits'
import type { NodeId } from '@askee/core'
import type { WorkerContext } from '../context.ts'
import { hasWorkBuffer } from '../init.ts'
import { consentRefusal } from '../limits/consent-admission.ts'
import { WORKER_PAUSED_CODE } from '../protocol/admitted.ts'

/** Accepts as many of the assigned leases as consent and capacity allow. */
export function acceptLeases(
  context: WorkerContext,
  from: NodeId,
  signed: SignedManifest,
  { consent, leases: assigned }: AssignmentMessage,
): AssignmentResponse {
  const { clock, leases, leaseData, endedLeases, storage, consents, isPaused } = context
  const { manifest, id: campaign } = signed
  // Only a lease's first entry counts. Otherwise a refused entry could supply the data of an accepted one.
  const firstIndex = new Map(assigned.map(({ lease }, i) => [lease, i] as const).reverse())
  const { firstEntries = [], finished = [] } = Object.groupBy(
    assigned.flatMap((entry, i) => (firstIndex.get(entry.lease) === i ? [entry] : [])),
    (entry) =>
      endedLeases.isFinished(entry.lease, campaign, entry) && !leases.get(entry.lease)
        ? 'finished'
        : 'firstEntries',
  )
  const now = clock.now()
  const outputBytes = reservedOutputBytes(manifest)
  const disk = { each: storage.resultBytes(outputBytes), room: storage.room(consent) }
  const image = sharedImageOf(manifest)
  const refusal = (): string | null => {
    if (context.isOutdated(from)) return OUTDATED_PROJECT_CODE
    if (isFromFuture(manifest, now)) return 'compute/future'
    if (isPaused()) return WORKER_PAUSED_CODE
    const code = consentRefusal(context, manifest, consent)
    return code ?? (context.isAwaitingWitness?.() ? WORKER_PAUSED_CODE : null)
  }
  const effects = leases.decide({
    type: 'assigned',
    now,
    from,
    campaign,
    requester: manifest.requester,
    deadline: manifest.deadline,
    count: manifest.count,
    consent,
    refusal: refusal(),
    disk,
    module: manifest.module,
    shared: image && { ...image, limit: consents.limitsOf(consent)?.storageBytes ?? 0 },
    wallTime: manifest.resources.wallTime,
    outputBytes,
    leases: firstEntries.map((offered) => ({ ...offered, inputBytes: offered.bytes?.byteLength ?? 0 })),
  })
  const answer = effects.find((effect) => effect.type === 'answer')
  const accepted = new Set(answer?.accepted)
  for (const { lease, task, input, bytes, ...more } of firstEntries) {
    if (!accepted.has(lease) || leaseData.get(lease) !== undefined) continue
    storage.promise(lease, consent, disk.each)
    leaseData.add(lease, {
      signed,
      consent,
      task,
      input,
      bytes,
      saved: 'checkpoint' in more ? more.checkpoint : null,
    })
  }
  leases.runEffects(effects)
  if (hasWorkBuffer(context.init)) leases.step({ type: 'buffered', now, leases: [...accepted] })
  const repeated = finished.map(({ lease }) => ({ lease, code: 'compute/duplicate' }))
  return { accepted: [...accepted], refused: [...(answer?.refused ?? []), ...repeated] }
}
