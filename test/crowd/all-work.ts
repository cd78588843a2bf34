import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { AgentMeshFixture, waitForCondition } from '../e2e/mesh.ts'
import { Crowd, type CrowdInit } from './crowd.ts'
import { inviteCrowd, runSweep } from './project.ts'

/**
 * Lets a crowd on one loopback address accept an invitation. Checks that all volunteers hold a task at the same time, and that
 * the campaign then finishes.
 * @returns the number of connections of each volunteer: the highest that was sampled, and the last
 */
export async function expectAllToWork(
  kind: CrowdInit['kind'],
  count: number,
): Promise<{ peak: number[]; last: readonly number[] }> {
  const mesh = new AgentMeshFixture()
  onTestFinished(() => mesh.stop())
  await mesh.start('requester')
  const data = join(mesh.directory, 'requester')
  const link = await inviteCrowd(data)
  const began = performance.now()
  const crowd = new Crowd({
    directory: join(mesh.directory, 'crowd'),
    count,
    kind,
    link,
    taskSeconds: 3600,
    network: 'local',
  })
  onTestFinished(() => crowd.stop())
  const peak: number[] = []
  let reported = 0
  const sample = async () => {
    const one = await crowd.sample()
    for (const [i, connections] of one.connections.entries()) peak[i] = Math.max(peak[i] ?? 0, connections)
    if (one.connections.length >= reported + 10) {
      reported = one.connections.length
      console.log(`${reported} started, ${one.running} working, at most ${Math.max(...peak)} connections`)
    }
    return one
  }

  // The campaign begins first, so that volunteers join it as they would from a poster.
  const campaign = runSweep(data, join(mesh.directory, 'results'), 2 * count)
  await waitForCondition('a task on every volunteer', async () => (await sample()).running === count, 1500)
  const seconds = (performance.now() - began) / 1000
  const cpuSeconds = (await crowd.sample()).cpuTime / 1000 / count
  console.log(
    `all ${count} work after ${seconds.toFixed(0)} s, with ${cpuSeconds.toFixed(2)} s of CPU time each`,
  )
  crowd.finishTasks()
  expect(await campaign).toMatchObject({ code: 0, results: 2 * count })
  return { last: (await sample()).connections, peak }
}
