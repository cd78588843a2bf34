import type { ConsentPreviewView, ControlClient, VolunteerChoices } from '@askee/client'
import { AskeeError } from '@askee/core'

/**
 * Reviews the terms on screen with other limits.
 * @throws AskeeError `consent/text` if another link to the invitation has named a different STUN server since they were shown
 */
export async function reviewAgain(
  agent: Pick<ControlClient, 'review'>,
  shown: ConsentPreviewView,
  choices: VolunteerChoices,
): Promise<ConsentPreviewView> {
  const review = await agent.review(shown.id, choices)
  if (review.intermediaries.stun !== shown.intermediaries.stun)
    throw new AskeeError(
      'consent/text',
      'The terms have changed. Close this window, and open the invitation again.',
    )
  return review
}
