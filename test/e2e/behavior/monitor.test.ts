import { once } from 'node:events'
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { afterAll, describe, expect, it } from 'vitest'
import { DAY, generateEvents, MINUTE, SHOP_TRAFFIC } from '../../../packages/behavior/test/events.ts'
import {
  askee,
  runAskeeInReusedProcess,
  startInterruptible,
  waitForCommandExit,
} from '../../fixtures/askee.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-monitor-'))
afterAll(() => rmSync(directory, { recursive: true, force: true }))

const now = Date.now()
const lines = (events: ReturnType<typeof generateEvents>): string =>
  events
    .map(({ agent, type, at }) => JSON.stringify({ type, source: agent, timestamp: at / 1000, data: {} }))
    .join('\n')

/** Creates a monitored site's event folder with two days of normal activity, ending half an hour ago. */
function siteFolder(name: string): string {
  const folder = join(directory, name)
  mkdirSync(folder)
  const normal = generateEvents('shop', now - 2 * DAY, now - 30 * MINUTE, () => SHOP_TRAFFIC)
  writeFileSync(join(folder, 'shop.jsonl'), `${lines(normal)}\n`)
  return folder
}

const attack = generateEvents('shop', now - 29 * MINUTE, now - 20 * MINUTE, () => ({
  perMinute: 100,
  types: { login_failed: 1 },
}))

describe('askee monitor watch', () => {
  it('MON-4 reports anomalies with their reasons, skipping unreadable input', async () => {
    const folder = siteFolder('once')
    const watch = ['monitor', 'watch', folder, '--once', '--state', join(directory, 'once.json')]
    expect(await askee(watch)).toMatchObject({ code: 0, stdout: 'shop: as usual\n', stderr: '' })
    appendFileSync(join(folder, 'shop.jsonl'), `not this\n${lines(attack)}\n`)
    const { stdout, stderr } = await runAskeeInReusedProcess(watch)
    expect(stdout).toMatch(
      /^shop: very odd since .* UTC, last at .* UTC\n {2}\d+ events in 5 minutes, usually/,
    )
    // The window may begin with a few events from before.
    expect(stdout).toMatch(/ (9\d|100) % failed/)
    expect(stderr).toMatch(/shop\.jsonl:\d+: it is not JSON/)
    const again = JSON.parse((await runAskeeInReusedProcess([...watch, '--json'])).stdout)
    expect(again).toMatchObject({
      events: 0,
      damages: [],
      sources: [{ source: 'shop', state: 'odd', tier: 3 }],
    })
  })

  it('MON-4 reports an attack as soon as it is logged, and does not read the same events again after a restart', async () => {
    const folder = siteFolder('watch')
    const watch = ['monitor', 'watch', folder, '--json', '--state', join(directory, 'watch.json')]
    const { child, signal } = startInterruptible(watch)
    const end = waitForCommandExit(child)
    const output = createInterface({ input: child.stdout! })
    expect(JSON.parse((await once(output, 'line'))[0])).toMatchObject({ sources: [{ state: 'usual' }] })
    appendFileSync(join(folder, 'shop.jsonl'), `${lines(attack)}\n`)
    expect(JSON.parse((await once(output, 'line'))[0])).toMatchObject({
      events: attack.length,
      sources: [{ state: 'odd', tier: 3 }],
    })
    signal('SIGTERM')
    expect((await end).code).toBe(0)
    expect(JSON.parse((await runAskeeInReusedProcess([...watch, '--once'])).stdout)).toMatchObject({
      events: 0,
    })
  })

  it('MON-4 explains why a folder or state file is unusable', async () => {
    const missing = await runAskeeInReusedProcess(['monitor', 'watch', join(directory, 'missing'), '--once'])
    expect([missing.code, missing.stderr]).toEqual([1, expect.stringContaining('does not exist')])
    writeFileSync(join(directory, 'bad.json'), '{}')
    const bad = await runAskeeInReusedProcess([
      'monitor',
      'watch',
      siteFolder('bad'),
      '--once',
      '--state',
      join(directory, 'bad.json'),
    ])
    expect([bad.code, bad.stderr]).toEqual([1, expect.stringContaining('Delete it to start again: rm ')])
  })
})
