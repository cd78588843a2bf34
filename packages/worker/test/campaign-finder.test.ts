import { encode, type NodeId } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { CampaignFinder } from '../src/campaign-finder.ts'
import type { WorkerContext } from '../src/context.ts'

const REQUESTER = 'requester' as NodeId

/** Polls for an hour. Returns the minutes at which the requester was asked, and the last spread. */
async function pollForAnHour(spreadAt: (minute: number) => number) {
  const clock = new VirtualTime()
  const asked: number[] = []
  let minute = 0
  const request = async () => {
    asked.push(minute)
    return encode({ manifests: [], spread: spreadAt(minute) })
  }
  const mesh = { isConnected: () => true, request }
  const context = { mesh, clock, init: {}, stopping: () => undefined, hasLiveConsent: () => true }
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
