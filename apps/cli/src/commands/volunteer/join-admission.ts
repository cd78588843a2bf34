import type { ControlClient, ParticipationView, StandingStatusView } from '@askee/client'
import { systemClock, systemTimers } from '@askee/core'
import { SECOND } from '@askee/core/units'

const ANSWER_TIMEOUT = 15 * SECOND
const POLL_PERIOD = 200

const CHECK_HARDWARE = 'Test its memory and cooling. After a repair, ask the project to readmit it.'

/** Why a project restricts this machine, by the code of the idle reason. */
export const ADMISSION_REASONS: Readonly<
  Record<`admission/${Exclude<StandingStatusView, 'admitted'>}`, string>
> = {
  'admission/waiting': 'The project has yet to approve this computer. Work starts by itself once it does.',
  'admission/invitation-needed':
    'The project takes only computers with a private invitation. Ask it for one.',
  'admission/invitation-ended': 'The private invitation was withdrawn or has expired. Ask for a new one.',
  'admission/invitation-full':
    'The private invitation was used by as many computers as it allows. Ask for a new one.',
  'admission/fleet-only': 'The project takes only the computers of its own fleet.',
  'admission/removed':
    'The project has removed this computer. A new private invitation lets it take part again.',
  'admission/blocked': 'The project has blocked this computer. Only its researcher can undo that.',
  'admission/retired':
    'The project has retired this computer, because its personality was restored on another. To move its standing back, agree again here: askee consent renew, or askee join.',
  'admission/quarantined': `The project has excluded this computer, because it gave a wrong result. ${CHECK_HARDWARE}`,
  'admission/isolated': `The project has excluded this computer, because a result of it was proven wrong. ${CHECK_HARDWARE}`,
  'admission/reported': `The project has excluded this computer until it passes audits, because another project found a wrong result. ${CHECK_HARDWARE}`,
  'admission/suspected':
    'The project has excluded this computer, because it behaves unusually or another computer seems to use its keys.',
  'admission/stopped':
    'The project knows that this computer has stopped. If its disk is a copy, give it an id of its own: askee leave --erase, and join again.',
  'admission/probation':
    'The project has readmitted this computer, and checks each of its results for a while.',
}

/**
 * Waits for a project's answer to this machine. Returns undefined if the project cannot be reached soon.
 * @param isRestricted whether to wait even for a project that is not connected, because a refusal is likely
 */
export async function waitForAdmission(
  client: Pick<ControlClient, 'participation'>,
  requester: string,
  isRestricted: boolean,
): Promise<ParticipationView['projects'][number] | undefined> {
  const deadline = systemClock.monotonic() + ANSWER_TIMEOUT
  for (; systemClock.monotonic() < deadline; await systemTimers.sleep(POLL_PERIOD)) {
    // An agent of version 0.2.0 has no such route.
    const { projects = [], asking = [] } = (await client.participation().catch(() => undefined)) ?? {}
    const answer = projects.find((one) => one.requester === requester)
    if (answer !== undefined || !(isRestricted || asking.includes(requester))) return answer
  }
  return undefined
}
