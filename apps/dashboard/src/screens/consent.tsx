import type { ConsentWithUsageView } from '@askee/client'
import { orUndefined } from '@askee/core'
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { Headline, Loading } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { ConsentDetails } from '../consent/details.tsx'
import { InvitationConsentForm } from '../consent/review.tsx'
import { messages } from '../i18n/index.ts'
import { type Manifest, verifyAndParseManifest } from '../invitation/manifest.ts'
import { PracticeScreen } from './practice.tsx'

/** Shows an invitation for the user to accept or decline, and the details of the consent once the user has answered. */
export function ConsentScreen({ id }: { id: string }): JSX.Element {
  const consent = useAgentQuery((agent) => agent.consent(id), id)
  const signed = consent.value?.manifest ?? null
  const manifest = useMemo(() => tryParseManifest(signed), [signed])
  if (consent.value === undefined) return <Loading error={consent.error} />
  if (consent.value.isPractice && signed === null) return <PracticeScreen id="" />
  if (!isAwaitingConsentDecision(consent.value))
    return <ConsentDetails consent={consent.value} reload={consent.reload} />
  if (manifest === undefined) {
    return (
      <>
        <Headline say={messages.review.again} because={messages.review.againWhy} />
        <div class="acts">
          <LinkButton text={messages.now.open} class="button" href="#join" />
        </div>
      </>
    )
  }
  return (
    <InvitationConsentForm
      id={consent.value.id}
      isPractice={consent.value.isPractice === true}
      manifest={manifest}
    />
  )
}

function isAwaitingConsentDecision({ phase }: Pick<ConsentWithUsageView, 'phase'>): boolean {
  return phase === 'invited' || phase === 'reviewed'
}

/** Verifies and parses a signed manifest. Returns undefined if `text` is null, malformed or wrongly signed. */
function tryParseManifest(text: string | null): Manifest | undefined {
  if (text === null) return undefined
  return orUndefined(() => verifyAndParseManifest(text))
}
