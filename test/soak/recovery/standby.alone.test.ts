import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  submitPrimesCampaign,
  waitForCondition,
} from '../../fixtures/mesh.ts'

const DEADLINE_MS = 1_200_000

const mesh = new AgentMeshFixture()
afterAll(() => mesh.stop())

const inMesh = (name: string): string => join(mesh.directory, name)
const recovery = async (...args: string[]) => {
  const { stdout } = await askee(['recovery', ...args, '--json'])
  return JSON.parse(stdout)
}

let worker: RunningAgent
let first: RunningAgent
const disks = [inMesh('disk'), inMesh('other-disk')] as const

/** Starts a standby, and resolves when it has taken over. */
const standby = (name: string): Promise<RunningAgent> =>
  mesh.start(name, worker.addresses, [], undefined, [
    'recovery',
    'standby',
    // The standby discovers the third backup target by itself.
    disks[1],
    worker.addresses[0] as string,
    '--key-file',
    inMesh('paper'),
  ])

beforeAll(async () => {
  first = await mesh.start('first')
  worker = await mesh.start('worker', first.addresses)
  await grantTestConsent(worker, first)
  const own = ['--data', inMesh('first')]
  await recovery('keep-for', first.node, '--storage-gb', '1', '--data', inMesh('worker'))
  for (const disk of disks) mkdirSync(disk)
  const places = [...disks, worker.addresses[0] as string]
  for (const place of places) await recovery('use', place, ...own)
  writeFileSync(inMesh('paper'), (await recovery('key', ...own)).key)
  // The lease is long enough for an agent to start on a busy machine and reach a majority of the backup targets.
  expect(await recovery('appoint', '--minutes', '0.3', ...own)).toMatchObject({
    standby: { places, leaseMs: 18_000 },
  })
}, DEADLINE_MS)

it(
  'REC-1 CMP-16 a standby takes over a campaign and its admission when the primary is killed, or sleeps until its lease has expired',
  async () => {
    const blocked = createIdentity(systemRandom).id
    await first.client.changeVolunteer(blocked, { decision: 'blocked' })
    await first.client.changeVolunteer(worker.node, { decision: 'approved' })
    await first.client.setAdmission({ mode: 'approved' })
    const id = await submitPrimesCampaign(first)
    await waitForCondition('some accepted', async () => {
      const { tasks } = await first.client.campaign(id)
      return tasks.some(({ state }) => state === 'accepted')
    })
    await recovery('backup', '--data', inMesh('first'))
    const takingOver = standby('second')
    await waitForCondition('it is seen', async () => (await first.client.recovery()).standby?.seen !== null)
    // One of the three backup targets may be lost with the machine.
    rmSync(disks[0], { recursive: true })
    await first.kill()
    const second = await takingOver
    expect(second.node).toBe(first.node)
    expect(await second.client.admission()).toMatchObject({ mode: 'approved' })
    expect((await second.client.volunteers({ state: 'blocked' })).volunteers).toMatchObject([
      { node: blocked },
    ])
    const { tasks, state } = await second.client.wait(id)
    expect(state).toBe('finished')
    expect(tasks.reduce((sum, { result }) => sum + Number(atob(result!.output)), 0)).toBe(5_761_455)
    await expect(mesh.start('first')).rejects.toThrow('agent/superseded')

    await recovery('backup', '--data', inMesh('second'))
    const next = standby('third')
    await waitForCondition('it is seen', async () => (await second.client.recovery()).standby?.seen !== null)
    const wake = second.sleep()
    const third = await next
    wake()
    await waitForCondition('the sleeper ended by itself', async () => !isRunning(second.pid))
    await expect(mesh.start('second')).rejects.toThrow('agent/superseded')
    expect((await third.client.status()).node).toBe(first.node)
  },
  DEADLINE_MS,
)

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}
