import type { StandingStatusView, StandingView } from '@askee/client'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { formatUtcMinute } from '../../terminal/time.ts'

const DESCRIPTIONS: Readonly<Record<StandingStatusView, string>> = {
  admitted: 'it is admitted',
  probation: 'it is on probation: it gets work, and each of its next results is checked',
  waiting: 'it waits for your approval',
  'invitation-needed': 'it has no invitation that you accept',
  'invitation-ended': 'its invitation has ended',
  'invitation-full':
    'its invitation is full; askee volunteers forget frees the place of a computer that is gone',
  'fleet-only': 'it has no valid certificate of your fleet',
  removed: 'you removed it',
  blocked: 'you blocked it, or an open alarm did',
  retired: 'its reputation and membership have moved to the computer on which its backup was restored',
  quarantined: 'it is quarantined for a wrong result, so have its hardware checked',
  isolated: 'it is isolated for a result that was proven wrong, so have its hardware checked',
  suspected: 'it behaves unusually, or another computer seems to use its keys',
  reported: 'a project that you follow found a wrong result',
  stopped:
    'a computer with its identity has stopped itself, because its disk was copied or reset after it had joined. Its owner sees why with askee alarms. Each copy needs a new, empty data directory, so take disk images before the agent first starts',
}

const DISPUTE =
  'it gets no work: it replaced a recovery code that several computers have used, so it may belong to the volunteer or to a thief. ' +
  'Ask the volunteer for the ID. If it is this one: askee volunteers approve VOLUNTEER\nIf it is another: askee volunteers move VOLUNTEER OTHER'

/** Describes a standing to the researcher: its reason, its end and the command that changes it. */
export function describeStanding({ status, until, command }: StandingView, isDisputed = false): string {
  if (isDisputed && status === 'waiting') return makeCommandsPasteable(DISPUTE)
  // Another copy of a stopped computer may still work.
  const mayWork = status === 'admitted' || status === 'probation' || status === 'stopped'
  const end = until === null ? '' : ` until ${formatUtcMinute(until)}`
  const text = mayWork ? DESCRIPTIONS[status] : `it gets no work${end}: ${DESCRIPTIONS[status]}`
  // The other commands are for the volunteer's machine, and must not name this one's data directory.
  return command === null ? text : `${text}. To change that: ${makeCommandsPasteable(command)}`
}
