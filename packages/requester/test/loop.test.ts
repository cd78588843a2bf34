import type { SignedManifest } from '@askee/compute-protocol/manifest'
import { silentLogger, systemClock, systemRandom, systemTimers } from '@askee/core'
import { JOURNAL_MIGRATIONS, openDatabase } from '@askee/store'
import { createRouter } from '@askee/trust/routing'
import { expect, it } from 'vitest'
import { createCampaign } from '../src/campaigns/campaign.ts'
import { CoordinatorLoop } from '../src/campaigns/loop.ts'
import { initialCoordinatorState } from '../src/coordinator/records.ts'
import { DEFAULT_COORDINATOR_POLICY } from '../src/coordinator/state/state.ts'
import { createJournal } from '../src/journal/journal.ts'

function createTestCampaign() {
  const config = { campaign: 'c' as never, f: 0, count: 1, deadline: 1e15, minReputation: 0, wallTime: 1000 }
  const signed = { id: 'c', manifest: {} } as unknown as SignedManifest
  const state = initialCoordinatorState({ ...config, policy: DEFAULT_COORDINATOR_POLICY })
  const routes = createRouter().open('scientific-compute')
  return createCampaign({ signed, submitted: 0, inputs: [], state, routes }, 1000)
}

it('CMP-9 the coordinator loop runs effects only after a successful journal sync', async () => {
  const database = openDatabase(':memory:', JOURNAL_MIGRATIONS)
  const disk = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  let asked = 0
  const log = {
    late: <T>(run: () => T) => run(),
    synced: () => disk[asked++]!.promise,
    close: async () => {},
  }
  const campaign = createTestCampaign()
  const carriedOut: string[] = []
  const errors: unknown[] = []
  const loop = new CoordinatorLoop(
    {
      ...{ journal: createJournal(database), log, trusted: new Set() },
      ...{ clock: systemClock, timers: systemTimers, random: systemRandom },
      logger: { ...silentLogger, error: (about) => void errors.push(about) },
    },
    1,
    (_, effects) => carriedOut.push(...effects.map(({ type }) => type)),
  )
  const done = loop.feed(campaign, { type: 'cancelled', now: 1, reason: 'enough' })
  await expect.poll(() => asked).toBe(1)
  expect(campaign.state.phase).toBe('cancelled')
  disk[0]!.reject(new Error('refused'))
  await expect.poll(() => asked).toBe(2)
  expect(errors).toEqual([{ error: 'Error: refused' }])
  expect(carriedOut).toEqual([])
  disk[1]!.resolve()
  await done
  expect(carriedOut).toContain('finished')
  loop.stop()
  database.close()
})

it('CMP-19 the coordinator loop holds a job whose invariant is violated', async () => {
  const database = openDatabase(':memory:', JOURNAL_MIGRATIONS)
  const log = { late: <T>(run: () => T) => run(), synced: async () => {}, close: async () => {} }
  const ports = { clock: systemClock, timers: systemTimers, random: systemRandom, logger: silentLogger }
  const loop = new CoordinatorLoop(
    { ...ports, journal: createJournal(database), log, trusted: new Set() },
    1,
    () => {},
  )
  const campaign = createTestCampaign()
  Object.assign(campaign.state.nodes, { a: { id: 'a', inFlight: 1 } })
  await loop.feed(campaign, { type: 'sweep', now: systemClock.now() })
  expect(campaign.state.isHeld).toBe(true)
  loop.stop()
  database.close()
})
