import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock, systemRandom } from '@askee/core'
import { DAY } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import { afterAll, expect, it } from 'vitest'
import {
  generateEvents,
  MINUTE,
  PASSWORD_GUESSING,
  SHOP_TRAFFIC,
  toJsonLines,
} from '../../../../../packages/behavior/test/events.ts'
import { runAskeeInReusedProcess } from '../../../../../test/fixtures/askee.ts'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'
import { systemEnvironment } from '../../../src/runtime/environment.ts'

let daysAhead = 0
const clock = { now: () => systemClock.now() + daysAhead * DAY, monotonic: () => systemClock.monotonic() }
const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT, { ...systemEnvironment, clock })
afterAll(() => mesh.stop())

const askee = async (agent: string, ...args: string[]): Promise<string> =>
  (await runAskeeInReusedProcess([...args, '--data', join(mesh.directory, agent)])).stdout

it('BEH-7 MON-6 lists a demotion with both answers across a restart, and blocks the node if it is real', async () => {
  const agent = await mesh.host('demoting')
  const [folder, node, now] = [join(mesh.directory, 'logs'), createIdentity(systemRandom).id, clock.now()]
  const events = [
    ...generateEvents('shop', now - 360 * MINUTE, now, () => SHOP_TRAFFIC),
    ...generateEvents('shop', now - 20 * MINUTE, now, () => PASSWORD_GUESSING),
  ]
  mkdirSync(folder)
  writeFileSync(join(folder, 'events.jsonl'), toJsonLines(events))
  await agent.client.attachTelemetry({ folder, sources: [{ source: 'shop', node }] })
  await agent.stop()
  const restarted = await mesh.host('demoting')

  const id = `demotion-${node.slice(-8)}`
  for (const command of ['alarms', 'status', 'why'])
    expect(await askee('demoting', command)).toMatch(
      new RegExp(`^ALARM .*alarms real .*${id}.*alarms false .*${id}`, 'ms'),
    )
  expect(await askee('demoting', 'alarms', 'real', id)).toContain('The alarm is closed.')
  expect(restarted.requester.admission.statusOf(node)).toBe('blocked')
  expect(await askee('demoting', 'alarms')).toBe('No alarm is open.\n')
})

it('BEH-7 pauses the work if the alarm about the use of keys is real', async () => {
  const { client, node } = await mesh.host('keys')
  // Only the count matters, which may be split between two hours.
  while ((await client.alarms()).length === 0) await client.recoveryKey()
  expect(await client.answerAlarm(`key-use-${node}`, { answer: 'real' })).toEqual([])
  expect((await client.state()).reasons.map(({ code }) => code)).toContain('person/paused')
})

it('BEH-7 lists an outdated backup as an alarm that takes no answer', async () => {
  const { client, node } = await mesh.host('backups')
  const place = join(mesh.directory, 'disk')
  mkdirSync(place)
  await askee('backups', 'recovery', 'use', place)
  daysAhead = 4
  expect(await client.alarms()).toMatchObject([{ kind: 'backup', name: null, answers: [] }])
  await expect(client.answerAlarm(`backup-${node}`, { answer: 'false' })).rejects.toMatchObject({
    code: 'alarms/no-answer',
  })
})
