import { expect, it } from 'vitest'
import { burn, program, submit } from '../../e2e/jobs/long-tasks.ts'
import { AgentMeshFixture, grantTestConsent, waitForCondition } from '../../fixtures/mesh.ts'

const TASKS = 13
/** Enough for a second of CPU time on a fast machine, because shorter tasks are not buffered. */
const TURNS = 4_000_000_000 | 0

it('CMP-13 a volunteer finishes ten tasks without its researcher and is killed, and none is computed twice', async ({
  onTestFinished,
}) => {
  const mesh = new AgentMeshFixture()
  onTestFinished(() => mesh.stop())
  let researcher = await mesh.start('researcher')
  let volunteer = await mesh.start('volunteer', researcher.addresses)
  const worker = async () => (await volunteer.client.status()).worker
  /** The numbers of tasks that this run of the volunteer has completed, and that it has yet to complete. */
  const count = async () => {
    const { completed, leases } = await worker()
    return {
      completed,
      left: leases.filter(({ state }) => !['committed', 'revealed'].includes(state)).length,
    }
  }
  await grantTestConsent(volunteer, researcher)
  const inputs = Array.from({ length: TASKS }, () => ({ base64: '' }))
  const id = await submit(researcher, await program(burn(TURNS)), { inputs })
  await waitForCondition('a full buffer', () =>
    count().then(({ completed, left }) => completed + left === TASKS),
  )

  await researcher.stop()
  const evening = await count()
  await waitForCondition(
    'ten more tasks',
    async () => (await count()).completed >= evening.completed + 10,
    900,
  )
  const { left } = await count()
  await volunteer.kill()

  // It finishes the rest with nobody reachable.
  volunteer = await mesh.start('volunteer')
  expect((await worker()).leases.length).toBeGreaterThanOrEqual(10 + left)
  await waitForCondition('the remaining tasks', async () => (await count()).left === 0)
  expect((await count()).completed).toBeLessThanOrEqual(left)
  await volunteer.kill()

  researcher = await mesh.start('researcher')
  volunteer = await mesh.start('volunteer', researcher.addresses)
  const { tasks } = await researcher.client.wait(id)
  expect(tasks).toMatchObject(
    inputs.map(() => ({ state: 'accepted', replicas: 1, cpuTimeMs: expect.any(Number) })),
  )
  expect(await worker()).toMatchObject({ completed: 0, failed: 0 })
})
