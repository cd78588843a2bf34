import type { ConsentInUseView } from '@askee/client'
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { useLoaded } from '../agent/connection.ts'
import { openedManifest } from '../invitation/opened.ts'
import { Headline, Loading } from '../parts/basics.tsx'
import { words } from '../words/index.ts'
import { ConsentDetails } from './consent-details.tsx'
import { Review } from './review.tsx'

/** Shows the review of an unanswered invitation, or the details of an answered one. */
export function ConsentScreen({ id }: { id: string }): JSX.Element {
  const consent = useLoaded((agent) => agent.consent(id), id)
  const signed = consent.value?.manifest ?? null
  const manifest = useMemo(() => openedManifest(signed), [signed])
  if (consent.value === undefined) return <Loading error={consent.error} />
  if (!isOpen(consent.value)) return <ConsentDetails consent={consent.value} reload={consent.reload} />
  if (manifest === undefined) {
    return (
      <>
        <Headline say={words.review.again} because={words.review.againWhy} />
        <div class="acts">
          <a class="button" href="#join">
            {words.now.open}
          </a>
        </div>
      </>
    )
  }
  return <Review id={consent.value.id} manifest={manifest} />
}

export function isOpen({ phase }: Pick<ConsentInUseView, 'phase'>): boolean {
  return phase === 'invited' || phase === 'reviewed'
}
