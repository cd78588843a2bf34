import type { Timestamp } from '@askee/core'
import { MINUTE } from '@askee/core/units'

/** How long a name outlasts the applications of another process that omit it. An impostor is detected sooner. */
const NAME_GRACE_PERIOD = 10 * MINUTE

export interface ApplicantName {
  readonly name: string | undefined
  /** The process that last applied with the name. */
  readonly namedBy?: string | undefined
  /** When another process first applied without it. */
  readonly omittedSince?: Timestamp | undefined
}

/**
 * Returns a volunteer's name after an application. An impostor with the key alone knows no name, and applies before it is
 * detected. It must not erase the name by which the researcher recognizes the victim.
 * @param application its `instance` is undefined for an agent that reports none
 */
export function updateApplicantName(
  known: ApplicantName,
  application: {
    readonly name: string | null
    readonly instance: string | undefined
    readonly at: Timestamp
  },
  isSuspected: boolean,
): ApplicantName {
  const { name, instance, at } = application
  if (name !== null && !isSuspected) return { name, namedBy: instance }
  const { namedBy, omittedSince = at } = known
  const isRemoved = instance === undefined || instance === namedBy || at - omittedSince >= NAME_GRACE_PERIOD
  return isRemoved && !isSuspected ? { name: undefined } : { name: known.name, namedBy, omittedSince }
}
