import { HOUR, MIB } from '@askee/core/units'
import { consentError } from '../errors.ts'
import type { WorkRequest } from '../gate.ts'
import type { ConsentClaims } from './claims.ts'

/**
 * Checks that a consent's permissions cover the work. It does not check expiry.
 * @throws AskeeError `consent/audience`, `consent/kind`, `consent/purpose` or `consent/limits`
 */
export function assertConsentCoversWork(claims: ConsentClaims, question: WorkRequest): void {
  const { requester, kind, purpose, memoryBytes, durationMs, requesterReputation } = question
  const { audience, purposes, permissions } = claims
  const { ramMbMax } = permissions.resources
  const { kinds, maxDurationHours, minReputation } = permissions.tasks
  if (audience !== requester) {
    throw consentError('consent/audience', `the consent is for ${audience}, not ${requester}`)
  }
  if (!kinds.includes(kind)) {
    throw consentError('consent/kind', `${kind} is not among the allowed kinds: ${kinds.join(', ')}`)
  }
  // The purpose cannot be verified, but a requester must at least sign the one that was agreed to.
  if (!purposes.includes(purpose)) {
    // Keep the purposes out of the message: messages are logged, and purposes are private.
    const details = { said: purpose, agreed: purposes }
    throw consentError('consent/purpose', 'the work names a purpose that the consent does not allow', details)
  }
  if (memoryBytes > ramMbMax * MIB) {
    const text = `the task wants ${Math.ceil(memoryBytes / MIB)} MiB of memory, the consent allows ${ramMbMax}`
    throw consentError('consent/limits', text)
  }
  if (durationMs > maxDurationHours * HOUR) {
    const text = `the task may run ${durationMs} ms, the consent allows ${maxDurationHours} h`
    throw consentError('consent/limits', text)
  }
  if (minReputation > requesterReputation) {
    const text = `the consent needs a reputation of ${minReputation}; the requester has ${requesterReputation}`
    throw consentError('consent/limits', text)
  }
}
