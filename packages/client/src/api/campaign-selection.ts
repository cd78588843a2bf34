/** Lists some campaigns only, so that a request does not grow with the project's ended jobs. */
import { z } from 'zod'

/** With idempotency keys of the greatest length, a URL stays within Node's 16 KiB for headers. */
const MAX_NAMES_PER_REQUEST = 50

/** The running campaigns, or all campaigns of the jobs that have one of these campaign ids or idempotency keys. */
export type CampaignSelection = 'running' | readonly string[]

export const campaignSelectionSchema = z.object({
  state: z.literal('running').optional().describe('Lists only the running campaigns'),
  jobsOf: z
    .string()
    .max(16_384)
    .optional()
    .describe('Lists only the jobs that have one of these comma-separated campaign ids or idempotency keys'),
})

interface Listed {
  readonly id: string
  readonly submitted: number
  readonly idempotencyKey?: string | undefined
}

/** Returns the campaigns newest first. A response has whole jobs, so it usually covers the names that its request lacked. */
export async function listSelectedCampaigns<Campaign extends Listed>(
  request: (query: z.input<typeof campaignSelectionSchema>) => Promise<Campaign[]>,
  only: CampaignSelection | undefined,
): Promise<Campaign[]> {
  if (typeof only !== 'object') return request({ state: only })
  const missing = new Set(only)
  const responses: Campaign[][] = []
  while (missing.size > 0) {
    const names: string[] = []
    for (const name of missing) if (names.push(name) === MAX_NAMES_PER_REQUEST) break
    const listed = await request({ jobsOf: names.join(',') })
    responses.push(listed)
    const covered = listed.flatMap(({ id, idempotencyKey = id }) => [id, idempotencyKey])
    for (const name of [...names, ...covered]) missing.delete(name)
  }
  if (responses.length <= 1) return responses.flat()
  const byId = new Map(responses.flat().map((campaign) => [campaign.id, campaign]))
  return [...byId.values()].sort((a, b) => b.submitted - a.submitted)
}
