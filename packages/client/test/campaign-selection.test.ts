import { expect, it, vi } from 'vitest'
import { listSelectedCampaigns } from '../src/api/campaign-selection.ts'

const CAMPAIGNS = Array.from({ length: 120 }, (_, i) => ({
  id: `c${i}`,
  submitted: i,
  idempotencyKey: `k${i}`,
}))
const NEWEST_FIRST = CAMPAIGNS.toReversed()
const NAMES = CAMPAIGNS.flatMap(({ id, idempotencyKey }) => [id, idempotencyKey])

it('asks for a long selection in parts, and lists each campaign once, newest first', async () => {
  const request = vi.fn(async ({ jobsOf = '' }) =>
    NEWEST_FIRST.filter(({ id }) => jobsOf.split(',').includes(id)),
  )
  expect(await listSelectedCampaigns(request as never, NAMES)).toEqual(NEWEST_FIRST)
  expect(request).toHaveBeenCalledTimes(5)
})

it('asks once if the first response has the whole job', async () => {
  const request = vi.fn(async () => NEWEST_FIRST)
  expect(await listSelectedCampaigns(request, NAMES)).toEqual(NEWEST_FIRST)
  expect(request).toHaveBeenCalledTimes(1)
})

it('sends no request for an empty selection', async () => {
  const request = vi.fn(async () => NEWEST_FIRST)
  expect(await listSelectedCampaigns(request, [])).toEqual([])
  expect(request).not.toHaveBeenCalled()
})
