import { describe, expect, it } from 'vitest'
import { awaitsMoreVotes } from '../src/coordinator/state/votes.ts'
import { commitAndReveal, createRefereedCampaign, runCampaignToEnd } from './support/refereed.ts'

const ADAPTIVE = { assurance: 'adaptive', adaptive: { secret: 'secret', provisional: 100 } }

describe.each([{ assurance: 'audited' }, { assurance: 'strict' }, ADAPTIVE])(
  'lowering $assurance',
  (policy) => {
    it.each([
      ['a', 1],
      ['ab', 2],
    ])('DSK-9 uses the answers of %s that wait under f = %i, also after a restart', (nodes, f) => {
      const driver = createRefereedCampaign(nodes, { ...policy, f, count: 30 })
      commitAndReveal(driver, driver.assign())
      driver.sweep(20_000)
      expect(driver.state.open).toBe(30)
      expect(driver.state.tasks.some((task) => awaitsMoreVotes(driver.state, task))).toBe(true)
      driver.feed({ type: 'scheduled', f: f - 1 })
      runCampaignToEnd(driver)
      for (const task of driver.state.tasks) expect(task).toMatchObject({ status: 'accepted', replicas: f })
      expect(driver.state.plan.checkpointQuorum).toBe(f + 1)
    })

    it('DSK-9 finishes with one engine once any engine is enough', () => {
      const driver = createRefereedCampaign('abc', { ...policy, engines: 'diverse', count: 5 })
      commitAndReveal(driver, driver.assign())
      driver.feed({ type: 'scheduled', engines: 'any' })
      runCampaignToEnd(driver)
      for (const { status } of driver.state.tasks) expect(status).toBe('accepted')
    })

    it('DSK-9 never raises the verification, which earlier results would not meet', () => {
      const driver = createRefereedCampaign('a', { ...policy, f: 1 })
      driver.feed({ type: 'scheduled', f: 2, engines: 'diverse' })
      expect(driver.state.lowered).toBeUndefined()
    })
  },
)
