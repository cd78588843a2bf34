import type { OwnInvitationView } from '@askee/client'
import { describe, expect, it } from 'vitest'
import { invitedWork } from '../src/commands/invited-work.ts'

function invitation(id: string, kinds: OwnInvitationView['kinds']): OwnInvitationView {
  const links = { link: '', code: '', reach: 'internet' } as const
  return { id, ...links, expires: 1, purpose: `purpose ${id}`, kinds, name: null, domain: null, created: 0 }
}
const client = (...standing: OwnInvitationView[]) => ({ invitations: async () => standing })
const one = invitation('aa11', ['data-processing'])
const two = invitation('bb22', ['ml-training', 'scientific-compute'])

describe('what a campaign is for', () => {
  it('CLI-1 comes from the invitation that is named, or from the only one', async () => {
    const first = { purpose: 'purpose aa11', kind: 'data-processing' }
    expect(await invitedWork(client(one), {})).toEqual(first)
    expect(await invitedWork(client(one, two), { invitation: 'aa' })).toEqual(first)
    expect(await invitedWork(client(two), { kind: 'ml-training' })).toEqual({
      purpose: 'purpose bb22',
      kind: 'ml-training',
    })
    expect(await invitedWork(client(one), { purpose: 'other' })).toEqual({
      purpose: 'other',
      kind: 'scientific-compute',
    })
  })

  it('CLI-1 is asked for where that leaves a choice', async () => {
    const asked: [Promise<unknown>, RegExp][] = [
      [invitedWork(client(), {}), /askee invite create/],
      [invitedWork(client(one, two), {}), /--invitation.*aa11 .*bb22/],
      [invitedWork(client(one), { invitation: 'cc' }), /no valid invitation cc/],
      [invitedWork(client(two), {}), /--kind ml-training\|scientific-compute/],
      [invitedWork(client(one), { kind: 'ml-training' }), /data-processing only/],
      [invitedWork(client(one), { purpose: 'other', invitation: 'aa' }), /not both/],
    ]
    for (const [work, words] of asked)
      await expect(work).rejects.toMatchObject({ code: 'cli/usage', message: expect.stringMatching(words) })
  })
})
