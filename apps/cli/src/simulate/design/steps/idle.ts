import { setTimeout as sleep } from 'node:timers/promises'
import type { Milliseconds } from '@askee/core'
import { ENDLESS_LOOP, submitTask } from '../tasks.ts'
import { check, type Participants, type Testbed } from '../testbed.ts'
import { invite } from './consent.ts'

/** The CPU time that shows that a task runs. */
const PROGRESS: Milliseconds = 50
const MIN_FROZEN_TIME: Milliseconds = 1000

/** Leaves an endless task frozen on the laptop. */
export async function showIdleDetection(
  bed: Testbed,
  { follower, laptop }: Pick<Participants, 'follower' | 'laptop'>,
): Promise<string> {
  const { client, name } = laptop
  const isYielding = async (): Promise<boolean> =>
    (await client.state()).reasons[0]?.code === 'rules/user-active'
  const cpuTime = async (): Promise<Milliseconds> => (await laptop.send({ type: 'sample' })).cpuTime
  const { completed } = (await client.status()).worker
  check(completed === 0 && (await isYielding()), `${name} did not wait while it was in use`)

  // The laptop is the only volunteer that may work for this project, so it gets the task.
  await laptop.send({ type: 'user-leaves' })
  await invite(follower, [laptop])
  await submitTask(follower, ENDLESS_LOOP, { f: 0, fuel: 10n ** 18n })
  const first = await bed.waitFor(`${name} to notice that it is idle, and work`, cpuTime)
  const startedAt = performance.now()
  await bed.waitFor('the task to use the CPU', async () => (await cpuTime()) >= first + PROGRESS)
  // On a busy computer a task that was not frozen needs longer to show it.
  const window = Math.max(MIN_FROZEN_TIME, performance.now() - startedAt)

  await laptop.send({ type: 'user-returns' })
  await bed.waitFor(`${name} to notice the input`, isYielding)
  await sleep(window / 2, undefined, { signal: bed.signal })
  const frozenAt = await cpuTime()
  await sleep(window, undefined, { signal: bed.signal })
  const after = await laptop.send({ type: 'sample' })
  check(after.tasks === 1, 'the task was ended instead of frozen')
  check(
    after.cpuTime === frozenAt,
    `the task used ${Math.ceil(after.cpuTime - frozenAt)} ms of CPU time after the input`,
  )
  return `${name} waited while in use, worked for ${follower.name} when idle, and froze at input: no CPU time in ${(window / 1000).toFixed(1)} s`
}
