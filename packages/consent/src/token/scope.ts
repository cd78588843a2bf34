import { AskeeError } from '@askee/core'
import type { WorkRequest } from '../gate.ts'
import type { ConsentClaims } from './claims.ts'

const MIB = 1_048_576
const HOUR_MS = 3_600_000

/**
 * Checks that a consent's permissions cover the work. It does not check expiry.
 * @throws AskeeError `consent/audience`, `consent/kind`, `consent/purpose` or `consent/limits`
 */
export function assertConsentCoversWork(claims: ConsentClaims, question: WorkRequest): void {
  const { resources, tasks } = claims.permissions
  if (claims.audience !== question.requester) {
    throw new AskeeError(
      'consent/audience',
      `the consent is for ${claims.audience}, not ${question.requester}`,
    )
  }
  if (!tasks.kinds.includes(question.kind)) {
    throw new AskeeError(
      'consent/kind',
      `${question.kind} is not among the allowed kinds: ${tasks.kinds.join(', ')}`,
    )
  }
  // The purpose cannot be verified, but a requester must at least sign the one that was agreed to.
  if (!claims.purposes.includes(question.purpose)) {
    throw new AskeeError(
      'consent/purpose',
      // Keep the purposes out of the message: messages are logged, and purposes are private.
      'the work names a purpose that the consent does not allow',
      { said: question.purpose, agreed: claims.purposes },
    )
  }
  if (question.memoryBytes > resources.ramMbMax * MIB) {
    throw new AskeeError(
      'consent/limits',
      `the task wants ${Math.ceil(question.memoryBytes / MIB)} MiB of memory, the consent allows ${resources.ramMbMax}`,
    )
  }
  if (question.durationMs > tasks.maxDurationHours * HOUR_MS) {
    throw new AskeeError(
      'consent/limits',
      `the task may run ${question.durationMs} ms, the consent allows ${tasks.maxDurationHours} h`,
    )
  }
  if (tasks.minReputation > question.requesterReputation) {
    throw new AskeeError(
      'consent/limits',
      `the consent needs a reputation of ${tasks.minReputation}; the requester has ${question.requesterReputation}`,
    )
  }
}
