import type { OwnInvitationView } from '@askee/client'
import { INVITATION_LIMITS } from '@askee/consent/terms'
import { describe, expect, it } from 'vitest'
import { resolveCampaignTerms } from '../src/campaign/terms.ts'

function invitation(id: string, kinds: OwnInvitationView['kinds']): OwnInvitationView {
  const links = { link: '', code: '', reach: 'internet', route: 'direct', limits: INVITATION_LIMITS } as const
  return { id, ...links, expires: 1, purpose: `purpose ${id}`, kinds, name: null, domain: null, created: 0 }
}
const client = (...standing: OwnInvitationView[]) => ({ invitations: async () => standing })
const one = invitation('aa11', ['data-processing'])
const two = invitation('bb22', ['ml-training', 'scientific-compute'])

describe('resolveCampaignTerms', () => {
  it('CLI-1 uses the invitation that --invitation names, or else the only existing invitation', async () => {
    const first = { purpose: 'purpose aa11', kind: 'data-processing' }
    expect(await resolveCampaignTerms(client(one), {})).toMatchObject(first)
    expect(await resolveCampaignTerms(client(one, two), { invitation: 'aa' })).toMatchObject(first)
    expect(await resolveCampaignTerms(client(two), { kind: 'ml-training' })).toMatchObject({
      purpose: 'purpose bb22',
      kind: 'ml-training',
    })
    expect(await resolveCampaignTerms(client(one), { purpose: 'other' })).toMatchObject({
      purpose: 'other',
      kind: 'scientific-compute',
    })
  })

  it('CMP-1 takes the highest limits if several invitations have the same purpose and kind', async () => {
    const old = { ...one, limits: { ...INVITATION_LIMITS, ramMbMax: 256, maxDurationHours: 1 } }
    const both = client(old, { ...one, id: 'cc33', limits: INVITATION_LIMITS })
    const invited = { memoryBytes: 2 ** 31, timeMs: 8 * 3_600_000 }
    expect(await resolveCampaignTerms(both, {})).toMatchObject({ invited })
    expect(await resolveCampaignTerms(both, { purpose: one.purpose })).toMatchObject({
      invited,
      kind: 'data-processing',
    })
    expect(await resolveCampaignTerms(both, { invitation: 'aa' })).toMatchObject({
      invited: { timeMs: 3_600_000 },
    })
  })

  it('CLI-1 says which option or command to use if it cannot determine the invitation or the kind of work', async () => {
    const asked: [Promise<unknown>, RegExp][] = [
      [resolveCampaignTerms(client(), {}), /askee invite create/],
      [resolveCampaignTerms(client(one, two), {}), /--invitation.*aa11 .*bb22/],
      [resolveCampaignTerms(client(one), { invitation: 'cc' }), /no valid invitation cc/],
      [resolveCampaignTerms(client(two), {}), /--kind ml-training\|scientific-compute/],
      [resolveCampaignTerms(client(one), { kind: 'ml-training' }), /data-processing only/],
      [resolveCampaignTerms(client(one), { purpose: 'other', invitation: 'aa' }), /not both/],
    ]
    for (const [work, words] of asked)
      await expect(work).rejects.toMatchObject({ code: 'cli/usage', message: expect.stringMatching(words) })
  })
})
