import type { ConsentPreviewView } from '@askee/client'
import { expect, it } from 'vitest'
import { reviewAgain } from '../src/prompt/review-again.ts'

const naming = (stun?: string) =>
  ({ id: 'a', intermediaries: { relays: ['relay'], stun } }) as ConsentPreviewView

it('NET-9 a second review refuses a STUN server that was not on screen', async () => {
  const agent = { review: async () => naming('stun.example:1') }
  expect(await reviewAgain(agent, naming('stun.example:1'), {})).toEqual(await agent.review())
  for (const shown of [naming(), naming('other.example:1')])
    await expect(reviewAgain(agent, shown, {})).rejects.toMatchObject({ code: 'consent/text' })
})
