import { AskeeError, type AuditReceipt, SerialQueue } from '@askee/core'
import { isReservedAuditSubject } from '../removals/removal-event.ts'
import { createSubjectHasher } from '../subject.ts'
import { createEventLoopYielder } from '../yielder.ts'
import {
  assertHoldReleasable,
  deleteUnloggedHold,
  insertLegalHold,
  linkHoldToEvent,
  markHoldReleased,
} from './holds.ts'
import type { ComplianceProfile, RetentionJurisdiction } from './profile.ts'
import {
  type ErasureResult,
  eraseSubject,
  type PurgeResult,
  purgeExpiredContents,
  type RetentionComponents,
  resumeInterruptedRemoval,
} from './remove.ts'

export type { PurgeResult, RetentionComponents } from './remove.ts'

const MAX_REASON = 200

export interface LegalHold {
  /** The hold's ID, which `release` needs. */
  readonly hold: number
  readonly receipt: AuditReceipt
}

/** Retention, legal holds and erasure of log contents (AUD-2). */
export interface RetentionService {
  /**
   * Deletes event contents that exceed the profile's retention periods, except those under legal hold. The deletion is
   * logged first. Entries and hashes remain, so the Merkle tree stays verifiable.
   */
  purge(profile: ComplianceProfile, region: RetentionJurisdiction): Promise<PurgeResult[]>
  /**
   * Protects a subject from purges and erasure. A subject can have several holds, each released separately.
   * @throws AskeeError `audit/reason`
   */
  hold(subject: string, reason: string): Promise<LegalHold>
  /**
   * Releases one legal hold by its ID.
   * @throws AskeeError `audit/not-held`, `audit/reason`
   */
  release(subject: string, hold: number, reason: string): Promise<AuditReceipt>
  /**
   * Destroys a subject's key, which makes its events unreadable in every copy of the log and leaves the Merkle tree
   * intact. The affected entries are logged first, without identifying the subject.
   * @throws AskeeError `audit/legal-hold` (the request is still logged), `audit/custody` for the log's own subjects,
   *   `audit/reason`, `store/not-settled`
   */
  erase(subject: string, reason: string): Promise<ErasureResult>
  /**
   * Completes a purge or erasure that was logged but then interrupted by a crash. Call it at startup. If it fails, the next
   * `purge` or `erase` tries to complete the interrupted work before removing anything else.
   * @returns whether there was anything to complete
   */
  resume(): Promise<boolean>
}

/** @param init.subjectKey the key that was passed to `createAuditLog` */
export function createRetentionService(
  components: RetentionComponents,
  { subjectKey }: { subjectKey: Uint8Array },
): RetentionService {
  const { log, database } = components
  const tagOf = createSubjectHasher(subjectKey)
  // Removals run one at a time, so a cancellation always refers to the newest.
  const queue = new SerialQueue()
  /** True once no interrupted purge or erasure is left to complete. Until then, no new purge or erasure may start. */
  let isResumed = false
  const enqueue = <T>(work: () => Promise<T>): Promise<T> =>
    queue.run(async () => {
      try {
        return await work()
      } catch (error) {
        isResumed = false
        throw error
      }
    })
  const resumeOnce = async (): Promise<boolean> => {
    if (isResumed) return false
    const wasOpen = await resumeInterruptedRemoval(components)
    isResumed = true
    return wasOpen
  }
  const remove = <T>(work: () => Promise<T>): Promise<T> =>
    enqueue(async () => {
      await resumeOnce()
      return work()
    })

  return {
    purge: (profile, region) => remove(() => purgeExpiredContents(components, profile, region)),
    async hold(subject, reason) {
      checkReason(reason)
      const hold = insertLegalHold(database, tagOf(subject))
      let receipt: AuditReceipt
      try {
        receipt = await log.append({
          action: 'audit.held',
          subject,
          outcome: 'done',
          content: { reason, hold },
        })
      } catch (error) {
        deleteUnloggedHold(database, hold)
        throw error
      }
      linkHoldToEvent(database, hold, receipt.index)
      return { hold, receipt }
    },
    async release(subject, hold, reason) {
      checkReason(reason)
      const scan = { ...components, yielder: createEventLoopYielder(components) }
      await assertHoldReleasable(scan, tagOf(subject), hold)
      // Log first, so that a crash retains too much rather than too little.
      const content = { reason, hold }
      const receipt = await log.append({ action: 'audit.released', subject, outcome: 'done', content })
      markHoldReleased(database, hold, receipt.index)
      return receipt
    },
    async erase(subject, reason) {
      checkReason(reason)
      if (isReservedAuditSubject(subject)) {
        throw new AskeeError(
          'audit/custody',
          `${subject} is not a person. It is the log's own list of removals, exports and verifications, and it stays. Nothing was erased.`,
        )
      }
      return remove(() => eraseSubject(components, tagOf(subject), { subject, reason }))
    },
    resume: () => enqueue(resumeOnce),
  }
}

function checkReason(reason: string): void {
  if (reason.length > 0 && reason.length <= MAX_REASON) return
  throw new AskeeError(
    'audit/reason',
    `expected a reason of 1 to ${MAX_REASON} characters, received ${reason.length}: nothing was done`,
  )
}
