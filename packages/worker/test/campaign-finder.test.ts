import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { AskeeError, encode, type NodeId, silentLogger } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { expect, it } from 'vitest'
import type { WorkerContext } from '../src/context.ts'
import { CampaignFinder } from '../src/protocol/campaign-finder.ts'

const REQUESTER = 'requester' as NodeId

/** Polls for an hour. Returns the minutes at which the requester was asked, and the last spread. */
async function pollForAnHour(spreadAt: (minute: number) => number, status = 'admitted', failures = 0) {
  const clock = new VirtualTime()
  const asked: number[] = []
  let minute = 0
  const request = async () => {
    if (asked.push(minute) <= failures) throw new AskeeError('mesh/unsupported-protocol', 'still starting')
    return encode({
      manifests: [],
      spread: spreadAt(minute),
      status,
      standing: { status, until: null },
      inherited: null,
    })
  }
  const mesh = { isConnected: () => true, request }
  const context = {
    mesh,
    clock,
    logger: silentLogger,
    init: {},
    stopping: () => undefined,
    hasLiveConsent: () => true,
  }
  const finder = new CampaignFinder(context as unknown as WorkerContext, () => {})
  finder.connected(REQUESTER)
  for (; minute < 60; minute++) {
    finder.poll()
    await new Promise(setImmediate)
    await clock.advance(60_000)
  }
  return { asked, spread: finder.spreadOf(REQUESTER) }
}

it('NET-7 a volunteer follows the spread of a growing crowd, at doubling intervals', async () => {
  const polled = await pollForAnHour((minute) => 4000 + 1000 * minute)
  expect(polled).toEqual({ asked: [0, 2, 6, 14, 30], spread: 34_000 })
})

it('NET-7 a volunteer asks a small project only once', async () => {
  expect(await pollForAnHour(() => 0)).toEqual({ asked: [0], spread: 0 })
})

it('CMP-16 a volunteer that waits asks again, in case it missed the notice of its approval', async () => {
  expect((await pollForAnHour(() => 0, 'waiting')).asked).toEqual([0, 2, 6, 14, 30])
})

it('TRU-7 a volunteer asks a requester again that was starting at their first contact', async () => {
  expect((await pollForAnHour(() => 0, 'admitted', 3)).asked).toEqual([0, 0, 0, 1])
})

it('TRU-7 a volunteer learns its standing from a requester that was upgraded without a disconnection', async () => {
  const supported = new Set<string>([COMPUTE_PROTOCOL_IDS.apply])
  const request = async (_to: NodeId, protocol: string) => {
    if (!supported.has(protocol)) throw new AskeeError('mesh/unsupported-protocol', 'no handler')
    const isOld = protocol === COMPUTE_PROTOCOL_IDS.apply
    const news = isOld ? {} : { standing: { status: 'quarantined', until: null }, inherited: null }
    return encode({ manifests: [], spread: 0, status: 'admitted', ...news })
  }
  const context = {
    mesh: { isConnected: () => true, request },
    clock: new VirtualTime(),
    logger: silentLogger,
    init: {},
    stopping: () => undefined,
    hasLiveConsent: () => true,
  }
  const finder = new CampaignFinder(context as unknown as WorkerContext, () => {})
  const ask = async () => {
    finder.connected(REQUESTER)
    finder.poll()
    await new Promise(setImmediate)
    return finder.answerOf(REQUESTER)?.standing.status
  }
  expect(await ask()).toBe('admitted')
  supported.add(COMPUTE_PROTOCOL_IDS.applyForStanding)
  expect(await ask()).toBe('quarantined')
})

const { applyForStanding, apply, campaigns } = COMPUTE_PROTOCOL_IDS
const ALL = [applyForStanding, apply, campaigns]
it.each([
  [
    'a requester that restarted until it answers',
    [true, false, false, false, false, false, false, true],
    [applyForStanding, ...ALL, ...ALL, applyForStanding],
  ],
  [
    'a requester without standings in the older protocol',
    [false, true, false, true, false, true, false, true],
    Array(4).fill([applyForStanding, apply]).flat(),
  ],
  [
    'a requester without admission in the oldest protocol',
    Array(4).fill([false, false, true]).flat(),
    [...ALL, ...ALL, ...ALL, ...ALL],
  ],
  [
    'a requester that became ready between two versions in the newest protocol',
    [false, false, true, true, true],
    [...ALL, applyForStanding, applyForStanding],
  ],
  ['a requester without any protocol once in ten seconds', [], [...ALL, ...ALL]],
])('NET-7 a volunteer asks %s', async (_, answers: boolean[], expected) => {
  const clock = new VirtualTime()
  const asked: string[] = []
  const request = async (_to: NodeId, protocol: string) => {
    const status = protocol !== campaigns && { status: 'admitted' }
    const standing = protocol === applyForStanding && {
      standing: { ...status, until: null },
      inherited: null,
    }
    if (answers[asked.push(protocol) - 1]) return encode({ manifests: [], spread: 0, ...status, ...standing })
    throw new AskeeError('mesh/unsupported-protocol', 'no handler')
  }
  const mesh = { isConnected: () => true, request }
  const context = {
    mesh,
    clock,
    logger: silentLogger,
    init: { retryDelay: 300 },
    stopping: () => undefined,
    hasLiveConsent: () => true,
  }
  const finder = new CampaignFinder(context as unknown as WorkerContext, () => {})
  for (let second = 0; second < 20; second++) {
    if (second % 10 === 0)
      for (const state of ['disconnected', 'connected'] as const) finder[state](REQUESTER)
    finder.poll()
    await new Promise(setImmediate)
    await clock.advance(1000)
  }
  expect(asked).toEqual(expected)
})
