import type { Clock, NodeId } from '@askee/core'
import type { AllowedWorkLevel } from '../api.ts'
import { isFromFuture, type SignedManifest, verifyManifest } from '../protocol/manifest.ts'
import type { AssignmentMessage, AssignmentResponse } from '../protocol/messages.ts'
import { reservedOutputBytes } from '../protocol/task-limits.ts'
import { WORKER_PAUSED_CODE } from './admitted.ts'
import type { ConsentCoverageChecker } from './consent-admission.ts'
import type { StorageQuotaManager } from './consent-storage.ts'
import type { LeaseDataStore } from './lease-data-store.ts'
import type { LeaseManager } from './lease-manager.ts'
import type { SavedTaskStore } from './saved-tasks.ts'

export interface LeaseAcceptorComponents {
  readonly clock: Clock
  readonly leases: LeaseManager
  readonly leaseData: LeaseDataStore
  readonly consents: ConsentCoverageChecker
  readonly storage: StorageQuotaManager
  readonly saved: SavedTaskStore
  readonly admitted: () => AllowedWorkLevel
}

/** Accepts leases from requesters, and restores leases after a restart, within the limits of consent and capacity. */
export class LeaseAcceptor {
  readonly #components: LeaseAcceptorComponents

  constructor(components: LeaseAcceptorComponents) {
    this.#components = components
  }

  take(from: NodeId, signed: SignedManifest, message: AssignmentMessage): AssignmentResponse {
    const { clock, leases, leaseData, consents, storage, admitted } = this.#components
    const { manifest, id: campaign } = signed
    const now = clock.now()
    const known = new Set(leases.all().map(({ id }) => id))
    const each = storage.resultBytes(reservedOutputBytes(manifest))
    const room = storage.room(message.consent)
    const effects = leases.decide({
      type: 'assigned',
      now,
      from,
      campaign,
      requester: manifest.requester,
      deadline: manifest.deadline,
      count: manifest.count,
      consent: message.consent,
      refusal: isFromFuture(manifest, now)
        ? 'compute/future'
        : admitted() === 'all'
          ? consents.refusal(manifest, message.consent)
          : WORKER_PAUSED_CODE,
      disk: { room, each },
      module: manifest.module,
      wallTime: manifest.resources.wallTime,
      outputBytes: reservedOutputBytes(manifest),
      leases: message.leases.map((offered) => ({ ...offered, inputBytes: offered.bytes?.byteLength ?? 0 })),
    })
    const answer = effects.find((effect) => effect.type === 'answer')
    const accepted = new Set(answer?.accepted)
    for (const { lease, task, input, bytes, ...more } of message.leases) {
      if (!accepted.has(lease) || known.has(lease)) continue
      storage.promise(lease, message.consent, each)
      const saved = 'saved' in more ? more.saved : 'checkpoint' in more ? more.checkpoint : null
      leaseData.add(lease, { signed, consent: message.consent, task, input, bytes, saved })
    }
    leases.runEffects(effects)
    return { accepted: [...accepted], refused: [...(answer?.refused ?? [])] }
  }

  /** Resumes the tasks that were running when the worker stopped. The next heartbeat notifies their requesters. */
  resumeSavedTasks(): void {
    const { saved } = this.#components
    for (const { lease, task, consent, manifest, input, bytes, left } of saved.read()) {
      const signed = verifyManifest(manifest)
      const leases = [{ lease, task, input, bytes, expiresIn: left }]
      const { requester } = signed.manifest
      const { accepted } = this.take(requester, signed, { v: 1, manifest, consent, leases })
      if (accepted.length === 0) saved.detach({ campaign: signed.id, task })
    }
  }
}
