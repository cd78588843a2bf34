/** A person has one relationship with each project (CON-9), even where it consists of several consents. */
import type { ConsentEntry } from '@askee/consent'
import type { Timestamp } from '@askee/core'
import { isEndingSoon, isTrialConsent } from './expiry.ts'

/**
 * The consents that end with `given`: all others in force for its requester. The exception is a
 * script that replaces a consent on the user's own terms, by granting the next one first.
 * @param isWhole whether to make no such exception
 */
export function listRelated(
  all: readonly ConsentEntry[],
  given: ConsentEntry,
  isWhole = false,
): ConsentEntry[] {
  const grantedAt = ({ claims }: ConsentEntry): number => claims?.notBefore ?? 0
  const isReplacement = (one: ConsentEntry): boolean =>
    !wasInvited(given) && !wasInvited(one) && grantedAt(one) >= grantedAt(given)
  return all.filter(
    (one) =>
      one.id !== given.id &&
      one.manifest.requester === given.manifest.requester &&
      (one.live || one.phase === 'suspended') &&
      (isWhole || !isReplacement(one)),
  )
}

/**
 * The consents that a new agreement replaces: earlier agreements with no further purpose or kind of work. One that ends soon runs out, so that
 * its tasks can finish, and a trial replaces nothing.
 */
export function listReplaced(
  all: readonly ConsentEntry[],
  agreed: ConsentEntry,
  now: Timestamp,
): ConsentEntry[] {
  if (isTrialConsent(agreed) || !wasInvited(agreed)) return []
  const { purposes, permissions } = agreed.manifest.terms
  return listRelated(all, agreed).filter(
    (one) =>
      wasInvited(one) &&
      !(one.live && isEndingSoon(one, now)) &&
      one.terms.purposes.every((purpose) => purposes.includes(purpose)) &&
      one.terms.permissions.tasks.kinds.every((kind) => permissions.tasks.kinds.includes(kind)),
  )
}

function wasInvited({ manifest }: ConsentEntry): boolean {
  return manifest.author === manifest.requester
}
