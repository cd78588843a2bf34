import type { AdmissionStatusView, ControlClient } from '@askee/client'
import { systemClock, systemTimers } from '@askee/core'
import { SECOND } from '@askee/core/units'

const ANSWER_TIMEOUT = 15 * SECOND
const POLL_PERIOD = 200

/** Why a project gives this machine no work, by the code of the idle reason. */
export const ADMISSION_REASONS: Readonly<
  Record<`admission/${Exclude<AdmissionStatusView, 'admitted'>}`, string>
> = {
  'admission/waiting': 'A project has yet to approve this computer. Work starts by itself once it does.',
  'admission/invitation-needed': 'A project takes only computers with a private invitation. Ask it for one.',
  'admission/invitation-ended': 'The private invitation was withdrawn or has expired. Ask for a new one.',
  'admission/invitation-full':
    'The private invitation was used by as many computers as it allows. Ask for a new one.',
  'admission/fleet-only': 'A project takes only the computers of its own fleet.',
  'admission/removed':
    'A project has removed this computer. A new private invitation lets it take part again.',
  'admission/blocked': 'A project has blocked this computer.',
}

/** Waits for a project's answer to this machine. Returns undefined if the project cannot be reached soon. */
export async function waitForAdmission(
  client: Pick<ControlClient, 'participation'>,
  requester: string,
): Promise<AdmissionStatusView | undefined> {
  const deadline = systemClock.monotonic() + ANSWER_TIMEOUT
  for (; systemClock.monotonic() < deadline; await systemTimers.sleep(POLL_PERIOD)) {
    const answer = (await client.participation()).projects.find((one) => one.requester === requester)
    if (answer !== undefined) return answer.status
  }
  return undefined
}
