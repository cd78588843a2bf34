import { readFileSync } from 'node:fs'
import { isXvfbInstalled, openTestDisplay, type TestDisplay } from '@askee/idle/freezer/testing'
import { locateNativeBinaries } from '@askee/sandbox'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  isStoppedOrStopping,
  listLeafDescendants,
  readMainThreadCpuTime,
} from '../../../packages/sandbox/bench/processes.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const TASKS = 4
/** A process that has used more CPU time than this, in nanoseconds, is past start-up and is taken to be running a task. */
const BUSY = 300_000_000n
/** Rules under which work starts after three seconds without input, regardless of CPU load or other activity. */
const RULES = `away: full
away after: 3 s
processor: off
network: off
memory: off
battery: off
temperature: off
metered: work`
/** Rules that wait 30 minutes after input, so that work does not resume however slowly the test runs. */
const STILL_HERE = RULES.replace('3 s', '30 min')

const natives = locateNativeBinaries()
const ENGINES = [
  { where: 'in a bare process', executor: 'portable', isThere: true },
  {
    where: 'in V8 under the warden',
    executor: 'v8',
    isThere: !('missing' in natives) || natives.wardenAlone !== undefined,
  },
  { where: 'in wasmtime under the warden', executor: 'native', isThere: !('missing' in natives) },
].filter(({ isThere }) => isThere)

/** Returns the pids of an agent's tasks once all of them are running. */
async function busyTasks({ pid }: RunningAgent): Promise<number[]> {
  let busy: number[] = []
  await waitForCondition(`${TASKS} busy tasks`, async () => {
    busy = listLeafDescendants(pid).filter((task) => (readMainThreadCpuTime(task) ?? 0n) > BUSY)
    return busy.length === TASKS
  })
  return busy
}

describe.skipIf(!isXvfbInstalled())('mouse input (needs Xvfb)', () => {
  const mesh = new AgentMeshFixture()
  let modules: CompiledTestModules
  let display: TestDisplay
  beforeAll(async () => {
    modules = await compileModules(['endless'])
    display = await openTestDisplay()
    process.env.DISPLAY = display.name
    delete process.env.ASKEE_UNATTENDED
  })
  afterAll(async () => {
    delete process.env.DISPLAY
    display.close()
    modules.remove()
    await mesh.stop()
  })

  /**
   * Starts a requester, and a volunteer that runs the requester's tasks on this executor. Returns both agents, the campaign id
   * and the tasks' pids.
   */
  async function working({ executor }: (typeof ENGINES)[number]) {
    const requester = await mesh.start(`requester-${executor}`)
    const options = ['--slots', String(TASKS), '--executor', executor]
    const volunteer = await mesh.start(`volunteer-${executor}`, requester.addresses, options)
    await volunteer.client.setRules({ text: RULES })
    await grantTestConsent(volunteer, requester)
    const module = await requester.client.putBlock(readFileSync(modules.path('endless')))
    const inputs = await Promise.all(
      Array.from({ length: TASKS }, (_, index) => requester.client.putBlock(Uint8Array.of(index))),
    )
    const { id } = await requester.client.submit({
      purpose: TEST_CONSENT_PURPOSE,
      kind: 'scientific-compute',
      module,
      inputs,
      resources: { fuel: '9000000000000000', memoryBytes: 65_536, outputBytes: 16, wallTimeMs: 600_000 },
      f: 0,
      deadlineMs: 3_600_000,
      minReputation: 0,
    })
    return { requester, volunteer, id, tasks: await busyTasks(volunteer) }
  }

  it(`GOV-5 GOV-4 freezes the tasks of every engine until the user leaves, even if the agent’s process is suspended`, async () => {
    const all = await Promise.all(ENGINES.map(working))
    const tasks = all.flatMap((one) => one.tasks)
    const wake = all.map(({ volunteer }) => volunteer.sleep())
    await display.touch()
    await expect
      .poll(() => all.map((one) => one.tasks.map(isStoppedOrStopping)))
      .toEqual(all.map(() => Array(TASKS).fill(true)))
    for (const each of wake) each()
    const setRules = (text: string) =>
      Promise.all(all.map(({ volunteer }) => volunteer.client.setRules({ text })))
    await setRules(STILL_HERE)

    for (const { volunteer } of all) {
      await waitForCondition('the reason', async () => (await volunteer.client.state()).state === 'waiting')
      const { reasons, running } = await volunteer.client.state()
      expect(reasons).toMatchObject([{ code: 'rules/user-active', action: 'freeze' }])
      expect(running).toHaveLength(TASKS)
    }
    await waitForCondition('frozen tasks', async () => tasks.every(isStoppedOrStopping))
    for (let move = 0; move < 100; move++) {
      await display.touch()
      expect(tasks.every(isStoppedOrStopping)).toBe(true)
    }
    for (const { requester, id } of all) {
      const { state, tasks: reported, accused } = await requester.client.campaign(id)
      expect([state, accused, reported.map((task) => task.state)]).toEqual([
        'running',
        [],
        Array(TASKS).fill('running'),
      ])
    }
    await setRules(RULES)
    await waitForCondition('the person is away', async () => !tasks.some(isStoppedOrStopping))
    for (const { volunteer } of all) {
      await expect
        .poll(() => volunteer.client.state())
        .toMatchObject({ state: 'working', running: { length: TASKS } })
    }
  })
})
