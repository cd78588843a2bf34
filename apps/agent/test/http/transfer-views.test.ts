import type { TransferStatus } from '@askee/compute-protocol/transfers'
import type { CampaignId, NodeId } from '@askee/core'
import { expect, it } from 'vitest'
import { withTransfers } from '../../src/http/transfer-views.ts'

const campaign = { id: 'a' as CampaignId, state: 'running' } as const
const moving: TransferStatus = {
  campaign: campaign.id,
  peer: 'anna' as NodeId,
  direction: 'upload',
  kind: 'program',
  bytes: 1,
  totalBytes: 10,
  bytesPerSecond: 2,
  limit: 'line',
}

it('GOV-9 a campaign sums its own transfers, and names the limit of those that move', () => {
  const all = [{ ...moving, limit: 'queued' } as const, moving, { ...moving, campaign: 'b' as CampaignId }]
  expect(withTransfers(campaign, all).transfers).toEqual([
    {
      direction: 'upload',
      kind: 'program',
      count: 2,
      bytes: 2,
      totalBytes: 20,
      bytesPerSecond: 4,
      limit: 'line',
    },
  ])
})
