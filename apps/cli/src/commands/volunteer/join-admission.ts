import type { ControlClient, ParticipationView } from '@askee/client'
import { systemClock, systemTimers } from '@askee/core'
import { SECOND } from '@askee/core/units'

const ANSWER_TIMEOUT = 15 * SECOND
const POLL_PERIOD = 200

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
    const { projects, asking } = await client.participation()
    const answer = projects.find((one) => one.requester === requester)
    if (answer !== undefined || !(isRestricted || asking.includes(requester))) return answer
  }
  return undefined
}
