import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type NodeId, silentLogger } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { expect, it, onTestFinished } from 'vitest'
import { createSentinel } from '../src/monitor/index.ts'
import {
  generateEvents,
  MINUTE,
  PASSWORD_GUESSING,
  SHOP_TRAFFIC,
  START_TIME,
  type TrafficPattern,
  toJsonLines,
} from './events.ts'

const NODE = 'web server' as NodeId

/** A sentinel whose folder has six ordinary hours of one site. */
async function setUp() {
  const folder = mkdtempSync(join(tmpdir(), 'askee-sentinel-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const time = new VirtualTime(START_TIME)
  const demoted: NodeId[] = []
  const memory = { read: () => undefined, write() {} }
  const sentinel = createSentinel({
    clock: time,
    timers: time,
    logger: silentLogger,
    settings: memory,
    memory,
    onDemotion: (node) => demoted.push(node),
  })
  const configure = () => sentinel.configure({ folder, sources: [{ source: 'shop', node: NODE }] })
  const pass = async (minutes: number, pattern: TrafficPattern): Promise<void> => {
    const events = generateEvents('shop', time.now(), time.now() + minutes * MINUTE, () => pattern)
    appendFileSync(join(folder, 'events.jsonl'), toJsonLines(events))
    await time.advance(minutes * MINUTE)
  }
  await configure()
  await pass(360, SHOP_TRAFFIC)
  return { folder, time, sentinel, demoted, configure, pass }
}

it('MON-6 polls by itself, and ends a demotion after an hour even if the source stays silent', async () => {
  const { time, sentinel, demoted, pass } = await setUp()
  await pass(20, PASSWORD_GUESSING)
  await sentinel.start()
  await time.advance(3 * MINUTE)
  await sentinel.stop()
  expect([demoted, sentinel.tierOf(NODE)]).toEqual([[NODE], 3])
  await time.advance(57 * MINUTE)
  expect(sentinel.tierOf(NODE)).toBe(1)
})

it.each([
  ['a short burst of failures', 5, PASSWORD_GUESSING, 10],
  ['an attack that ended hours ago', 20, PASSWORD_GUESSING, 120],
  [
    'a rush of visitors of whom most succeed',
    30,
    { perMinute: 200, types: { page_view: 60, payment_failed: 40 } },
    0,
  ],
])('MON-3 demotes no node for %s', async (_what, minutes, pattern, calmMinutes) => {
  const { sentinel, demoted, pass } = await setUp()
  await pass(minutes, pattern)
  await pass(calmMinutes, SHOP_TRAFFIC)
  const { sources } = await sentinel.poll()
  expect(sources).toMatchObject([{ demotedUntil: null, report: { odd: [expect.anything()] } }])
  expect(demoted).toEqual([])
})

it('MON-4 counts no event twice when it is configured again, and reports a folder while it is missing', async () => {
  const { folder, sentinel, configure } = await setUp()
  const before = await sentinel.poll()
  await configure()
  expect(await sentinel.poll()).toEqual(before)
  rmSync(folder, { recursive: true })
  expect((await sentinel.poll()).problem).toContain(folder)
  mkdirSync(folder)
  expect(await sentinel.poll()).toEqual(before)
})
