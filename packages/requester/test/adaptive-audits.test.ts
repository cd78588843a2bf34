import { describe, expect, it } from 'vitest'
import { computeVerificationStats } from '../src/coordinator/confidence.ts'
import { commitAndReveal, createRefereedCampaign, runCampaignToEnd } from './support/refereed.ts'

const adaptive = { secret: 'secret', provisional: 1000 }

describe('the replicated tasks of an adaptive campaign', () => {
  it('CMP-22 get their last replica only after an answer', () => {
    const driver = createRefereedCampaign('abcd', { adaptive, count: 16 })
    const first = driver.assign()
    expect(first.filter(({ task }) => task === 0)).toHaveLength(1)
    commitAndReveal(driver, first)
    expect(driver.assign().map(({ task }) => task)).toContain(0)
  })

  it('CMP-22 are audited by volunteers', () => {
    const driver = createRefereedCampaign('abcdefgh', { adaptive, count: 100 }, 0)
    runCampaignToEnd(driver)
    expect(computeVerificationStats(driver.state)?.audited).toBeGreaterThan(0)
  })
})
