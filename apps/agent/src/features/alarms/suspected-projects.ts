import type { ConsentEntry, ConsentRegistry } from '@askee/consent'
import { AskeeError, errorText, type Logger, type NodeId, type Timestamp } from '@askee/core'
import { defineFeature } from '../../runtime/feature.ts'
import { storageFeature } from '../storage/feature.ts'

/** The reason in a consent's history, which distinguishes this suspension from the user's own. */
const SUSPENSION_REASON = "another computer may be using the project's key"

/** Stops the work for projects whose key may be stolen. The suspicions themselves are stored by their detectors. */
export interface SuspectedProjects {
  /** Adds a detector. It is called for every task, so it must be fast. */
  addDetector(isSuspected: (project: NodeId) => boolean): void
  has(project: NodeId): boolean
  /** @throws AskeeError `consent/impostor` */
  assertNotSuspected(project: NodeId): void
  /** The project's consents that are live or suspended. */
  consentsOf(project: NodeId): ConsentEntry[]
  /** Whether the project's last consent ended by expiring, and so without a decision of the user. */
  hasExpired(project: NodeId): boolean
  /** Suspends the project's consents, which stops its tasks and keeps their results. It never throws. */
  suspend(project: NodeId): void
  /** Resumes the consents that `suspend` has suspended, unless a detector still suspects the project. */
  resume(project: NodeId): void
  /** When `suspend` last suspended one of the project's consents. */
  lastSuspensionOf(project: NodeId): Timestamp | undefined
  /** Subscribes to the projects that are suspended or resumed. Returns a function that unsubscribes. */
  onChange(listener: (project: NodeId) => void): () => void
}

export function createSuspectedProjects(consents: ConsentRegistry, logger: Logger): SuspectedProjects {
  const detectors: ((project: NodeId) => boolean)[] = []
  const listeners = new Set<(project: NodeId) => void>()
  const has = (project: NodeId): boolean => detectors.some((isSuspected) => isSuspected(project))
  const consentsOf = (project: NodeId): ConsentEntry[] =>
    consents
      .list()
      .filter(
        ({ manifest, live, phase }) => manifest.requester === project && (live || phase === 'suspended'),
      )
  const suspensionReasonOf = (consent: string): unknown =>
    consents.history
      .entries(consent)
      .findLast(({ act, outcome }) => act === 'suspended' && outcome === 'done')?.content.reason

  return {
    addDetector: (isSuspected) => void detectors.push(isSuspected),
    has,
    consentsOf,
    hasExpired: (project) =>
      consents
        .list()
        .filter(({ manifest, tokens }) => manifest.requester === project && tokens.length > 0)
        .sort((a, b) => a.changed - b.changed)
        .at(-1)?.phase === 'expired',
    assertNotSuspected(project) {
      if (!has(project)) return
      throw new AskeeError(
        'consent/impostor',
        `Another computer may be using this project's key. Decide with: askee alarms. If you have already confirmed the theft, you need an invitation from the project's new identity. See: askee help operators/alarms`,
      )
    },
    suspend(project) {
      if (!consents.hasLiveConsent(project)) return
      for (const { id } of consentsOf(project).filter(({ live }) => live)) {
        try {
          consents.suspend(id, SUSPENSION_REASON)
        } catch (error) {
          // The suspension is in effect, and the registry retries the write.
          logger.error({ consent: id, error: errorText(error) }, 'a suspension could not be stored yet')
        }
      }
      for (const listener of listeners) listener(project)
    },
    resume(project) {
      if (has(project)) return
      for (const { id, phase } of consentsOf(project))
        if (phase === 'suspended' && suspensionReasonOf(id) === SUSPENSION_REASON) consents.resume(id)
      for (const listener of listeners) listener(project)
    },
    lastSuspensionOf: (project) =>
      consents
        .list()
        .filter(({ manifest }) => manifest.requester === project)
        .flatMap(({ id }) => consents.history.entries(id))
        .filter(({ act, content }) => act === 'suspended' && content.reason === SUSPENSION_REASON)
        .map(({ at }) => at)
        .sort((a, b) => a - b)
        .at(-1),
    onChange(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
  }
}

export const suspectedProjectsFeature = defineFeature({
  needs: [storageFeature],
  create: ({ logger }, { consents }) => ({ suspectedProjects: createSuspectedProjects(consents, logger) }),
})
