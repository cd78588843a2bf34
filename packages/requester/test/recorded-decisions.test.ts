import { createHash } from 'node:crypto'
import { expect, it } from 'vitest'
import { computeVerificationStats } from '../src/coordinator/confidence.ts'
import { RandomCampaign, VERIFICATION_SETTINGS } from './support/random-campaign.ts'

// After a deliberate change of behavior, record again with `vitest run recorded-decisions -u`.
it('CMP-3 makes the recorded decisions in seeded campaigns under every verification policy', async () => {
  let recording = ''
  for (const [name, settings] of Object.entries(VERIFICATION_SETTINGS)) {
    const hash = createHash('sha256')
    let count = 0
    for (let seed = 1; seed <= 12; seed++) {
      const campaign = new RandomCampaign(seed, settings)
      campaign.driver.watch = (_, effects) => {
        hash.update(JSON.stringify(effects))
        count += effects.length
      }
      campaign.run()
      const { state } = campaign.driver
      hash.update(
        JSON.stringify([state.tasks.map(({ outcome }) => outcome), computeVerificationStats(state)]),
      )
    }
    recording += `${name}: ${count} effects, ${hash.digest('hex').slice(0, 16)}\n`
  }
  await expect(recording).toMatchFileSnapshot('fixtures/decisions.txt')
})
