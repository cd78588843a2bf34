import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { afterAll, expect, it } from 'vitest'
import { repeatVisit, toCombinedLog } from '../../../../../packages/behavior/test/access-logs.ts'
import {
  generateEvents,
  MINUTE,
  PASSWORD_GUESSING,
  SHOP_TRAFFIC,
  toJsonLines,
} from '../../../../../packages/behavior/test/events.ts'
import { runAskeeInReusedProcess } from '../../../../../test/fixtures/askee.ts'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())
const monitor = (...args: string[]) =>
  runAskeeInReusedProcess(['monitor', ...args, '--data', join(mesh.directory, 'agent')])

it('MON-6 quarantines the node that an attacked site is mapped to, across a restart, until the user accepts it', async () => {
  const agent = await mesh.host('agent')
  const client = createControlClient(agent.socket)
  const [shop, blog] = [createIdentity(systemRandom).id, createIdentity(systemRandom).id]
  const logs = join(mesh.directory, 'logs')
  const attach = () => monitor('attach', logs, '--map', `shop=${shop}`, '--map', `blog=${blog}`)
  expect((await attach()).stderr).toContain(logs)

  const now = Date.now()
  const events = [
    ...['shop', 'blog', 'wiki'].flatMap((site) =>
      generateEvents(site, now - 360 * MINUTE, now, () => SHOP_TRAFFIC),
    ),
    ...generateEvents('shop', now - 20 * MINUTE, now, () => PASSWORD_GUESSING),
  ]
  mkdirSync(logs)
  writeFileSync(join(logs, 'events.jsonl'), toJsonLines(events))
  const { stdout, stderr } = await attach()
  expect(stdout).toContain(`${shop} is DEMOTED`)
  expect(stdout).toContain(`blog: as usual\n  computer ${blog}\n`)
  expect(stderr).toContain('mapped to no computer: wiki')
  const { zone, changes } = await client.trustHistory(shop)
  expect([zone, changes.at(-1)?.cause]).toEqual(['quarantined', 'telemetry'])

  const { sources } = await client.telemetry()
  await agent.stop()
  await mesh.host('agent')
  expect((await client.telemetry()).sources).toEqual(sources)
  await monitor('accept', shop.slice(-8))
  expect((await monitor('sources')).stdout).not.toContain('DEMOTED')
  expect((await client.trustHistory(shop)).zone).toBe('monitored')
  expect(await client.detachTelemetry()).toMatchObject({ folder: null, sources: [] })
})

it('MON-4 reports password guessing in an attached access log, and names the files that it skips', async () => {
  await mesh.host('web')
  const [logs, data] = [join(mesh.directory, 'nginx'), ['--data', join(mesh.directory, 'web')]]
  mkdirSync(logs)
  writeFileSync(join(logs, 'access.log'), toCombinedLog(repeatVisit(30, Date.now() - MINUTE, 1000)))
  writeFileSync(join(logs, 'error.log'), '')
  const attach = ['attach', logs, '--map', `access.log=${createIdentity(systemRandom).id}`]
  for (const command of [attach, ['sources'], attach]) {
    const { stdout, stderr } = await runAskeeInReusedProcess(['monitor', ...command, ...data])
    expect(stdout).toContain('  30 failed logins at wp-login.php')
    expect(stderr).toBe('skipped error.log: it is empty\n')
  }
})
