import type { CampaignId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import type { Campaign } from '../src/campaigns/campaign.ts'
import { findCampaign } from '../src/campaigns/lookup.ts'

const IDS = ['abcd1111', 'abcd2222', 'abce3333'].map((start) => start.padEnd(64, '0') as CampaignId)
const CAMPAIGNS = new Map(
  IDS.map((id, i) => [id, { signed: { id, manifest: { purpose: `purpose ${i}` } } } as unknown as Campaign]),
)

describe('campaign lookup', () => {
  it('CLI-1 finds a campaign by its id or a unique prefix', () => {
    for (const id of IDS) expect(findCampaign(CAMPAIGNS, id).signed.id).toBe(id)
    expect(findCampaign(CAMPAIGNS, 'abce').signed.id).toBe(IDS[2])
    expect(findCampaign(CAMPAIGNS, 'abcd2').signed.id).toBe(IDS[1])
  })

  it('CLI-1 rejects an ambiguous prefix and lists the matches', () => {
    expect(() => findCampaign(CAMPAIGNS, 'abcd')).toThrow(
      expect.objectContaining({
        code: 'compute/ambiguous-campaign',
        message: expect.stringMatching(/2 jobs .*abcd11110000 \(purpose 0\), abcd22220000 \(purpose 1\)$/),
      }),
    )
  })

  it('CLI-1 rejects a prefix that is shorter than four characters or matches nothing', () => {
    for (const [id, text] of [
      ['abc', /at least the first 4/],
      ['', /at least the first 4/],
      ['ffff', /no job ffff/],
    ] as const) {
      const unknown = { code: 'compute/unknown-campaign', message: expect.stringMatching(text) }
      expect(() => findCampaign(CAMPAIGNS, id)).toThrow(expect.objectContaining(unknown))
    }
  })
})
