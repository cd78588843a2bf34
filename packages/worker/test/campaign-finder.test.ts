import { RELEASE_PROBE_PROTOCOL } from '@askee/compute-protocol/features'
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
  const request = async (_: NodeId, protocol: string) => {
    if (protocol === RELEASE_PROBE_PROTOCOL) return new Uint8Array()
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
  expect((await pollForAnHour(() => 0, 'admitted', 1)).asked).toEqual([0, 1])
})

it.each([
  ['a requester that restarted until it answers', [true, false, false, true], 4],
  ['a requester without the protocol once in ten seconds', [], 2],
])('NET-7 a volunteer asks %s', async (_, answers: boolean[], expected) => {
  const clock = new VirtualTime()
  let asked = 0
  const request = async (_: NodeId, protocol: string) => {
    if (protocol === RELEASE_PROBE_PROTOCOL) return new Uint8Array()
    if (!answers[asked++]) throw new AskeeError('mesh/unsupported-protocol', 'no handler')
    const status = 'admitted'
    return encode({ manifests: [], spread: 0, status, standing: { status, until: null }, inherited: null })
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
