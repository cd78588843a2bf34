import type { ConsentWithUsageView } from '@askee/client'
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { LoadingPlaceholder, ScreenHeadline } from '../components/basics.tsx'
import { messages } from '../i18n/index.ts'
import { tryParseManifest } from '../invitation/open.ts'
import { ConsentDetails } from './consent-details.tsx'
import { InvitationConsentForm } from './review.tsx'

/**
 * Shows an invitation for the user to accept or decline. Once the user has answered, shows the details of the consent
 * instead.
 */
export function ConsentScreen({ id }: { id: string }): JSX.Element {
  const consent = useAgentQuery((agent) => agent.consent(id), id)
  const signed = consent.value?.manifest ?? null
  const manifest = useMemo(() => tryParseManifest(signed), [signed])
  if (consent.value === undefined) return <LoadingPlaceholder error={consent.error} />
  if (!isAwaitingConsentDecision(consent.value))
    return <ConsentDetails consent={consent.value} reload={consent.reload} />
  if (manifest === undefined) {
    return (
      <>
        <ScreenHeadline say={messages.review.again} because={messages.review.againWhy} />
        <div class="acts">
          <a class="button" href="#join">
            {messages.now.open}
          </a>
        </div>
      </>
    )
  }
  return <InvitationConsentForm id={consent.value.id} manifest={manifest} />
}

export function isAwaitingConsentDecision({ phase }: Pick<ConsentWithUsageView, 'phase'>): boolean {
  return phase === 'invited' || phase === 'reviewed'
}
