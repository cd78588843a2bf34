import { errorCode, errorText, type Milliseconds, systemTimers } from '@askee/core'
import { type Emit, note, warning } from '../events.ts'
import type { JobHost } from '../host.ts'
import { digestOfModule } from '../program/converted.ts'
import { type CampaignInput, sendInputs } from './inputs.ts'
import { type CampaignPlan, sendModule, uploadSharedImage } from './send.ts'

const POLL_PERIOD: Milliseconds = 2000

/** Until it is disposed, reads again from their source the data of these campaigns that the agent has found damaged (STO-3). */
export function resendLostBlocks(
  client: JobHost,
  campaigns: readonly string[],
  { task, shared, trimShared }: Pick<CampaignPlan, 'task' | 'shared' | 'trimShared'>,
  inputs: readonly CampaignInput[],
  emit: Emit,
): Disposable {
  const silent = (): void => {}
  /** The blocks that were lost at the previous poll. One that stays lost is not sent again and again. */
  let tried = new Set<string>()
  let isPolling = false
  const poll = async (): Promise<void> => {
    const listed = (await client.campaigns('running')).filter(({ id }) => campaigns.includes(id))
    const all = new Set(listed.flatMap(({ lostBlocks = [] }) => lostBlocks))
    const lost = all.difference(tried)
    tried = all
    if (lost.size === 0) return
    emit(note('damaged-data', 'Sending the damaged data again from its source'))
    if (lost.delete(digestOfModule(task.module))) await sendModule(client, task.module, silent)
    await sendInputs(
      client,
      inputs.filter(({ digest }) => lost.delete(digest)),
      silent,
      -1,
    )
    if (lost.size === 0) return
    // A stored campaign may have either image.
    for (const image of [await trimShared?.(), shared])
      if (image !== undefined) await uploadSharedImage(client, image, silent)
  }
  const report = (error: unknown): void => {
    // The agent may be restarting.
    if (errorCode(error)?.startsWith('client/')) tried.clear()
    else emit(warning('damaged-data', `the damaged data could not be sent again: ${errorText(error)}`))
  }
  const stop = systemTimers.every(POLL_PERIOD, () => {
    if (isPolling) return
    isPolling = true
    void poll()
      .catch(report)
      .finally(() => {
        isPolling = false
      })
  })
  return { [Symbol.dispose]: stop }
}
