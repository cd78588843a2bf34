import {
  type ConsentPreviewView,
  type ControlClient,
  TRIAL_CHOICES,
  type VolunteerChoices,
} from '@askee/client'
import { AskeeError } from '@askee/core'

/**
 * Reviews the terms on screen again, because another window may have reviewed other limits since.
 * @throws AskeeError `consent/text` if the user's last choice or the invitation's STUN server has changed since they were shown
 */
export async function reviewAgain(
  agent: Pick<ControlClient, 'review'>,
  shown: ConsentPreviewView,
  choices: VolunteerChoices,
  isTrial = false,
): Promise<ConsentPreviewView> {
  const full = await agent.review(shown.id, choices)
  // A trial continues with the duration of the review before it.
  const review = isTrial ? await agent.review(shown.id, { ...choices, ...TRIAL_CHOICES }) : full
  const isChanged = JSON.stringify(full.lowered) !== JSON.stringify(shown.lowered)
  if (isChanged || review.intermediaries.stun !== shown.intermediaries.stun)
    throw new AskeeError(
      'consent/text',
      'The terms have changed. Close this window, and open the invitation again.',
    )
  return review
}
