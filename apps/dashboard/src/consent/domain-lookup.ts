import { type ControlClient, type DomainLookupResultView, listFailedLookups } from '@askee/client'
import { AskeeError } from '@askee/core'

/**
 * Looks up a domain in order to confirm an invitation.
 * @throws AskeeError `domain/*` if the website cannot be read, which neither confirms nor denies the invitation
 */
export async function lookUpWebsite(agent: ControlClient, domain: string): Promise<DomainLookupResultView> {
  const found = await agent.discover(domain)
  const failure = listFailedLookups(found).find(({ source }) => source === 'wellknown')
  if (failure !== undefined) throw new AskeeError(failure.code, failure.text)
  return found
}
