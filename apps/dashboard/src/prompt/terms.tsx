import type { ConsentPreviewView } from '@askee/client'
import type { ComponentChildren, JSX } from 'preact'
import { ShareBar } from '../components/share-bar.tsx'
import { count, megabytes, messages, span } from '../i18n/index.ts'
import { type Manifest, requestedLimits } from '../invitation/manifest.ts'

/** Outlines on a grid of 16 by 16. */
const SIGNS = {
  chip: 'M3.5 3.5h9v9h-9zM6 1v2.5M10 1v2.5M6 12.5V15M10 12.5V15M1 6h2.5M1 10h2.5M12.5 6H15M12.5 10H15',
  gauge: 'M2.8 13a6.5 6.5 0 1 1 10.4 0zM8 10l2.5-4',
  clock: 'M8 1.5a6.5 6.5 0 1 0 0 13a6.5 6.5 0 1 0 0-13M8 4.5V8l2.5 1.5',
  lock: 'M3 7h10v7.5H3zM5 7V4.5a3 3 0 0 1 6 0V7',
  warning: 'M8 1.5 15 14H1zM8 6v3.5M8 11.5v.3',
  eye: 'M1 8c3.5-6 10.5-6 14 0c-3.5 6-10.5 6-14 0M8 6a2 2 0 1 0 0 4a2 2 0 1 0 0-4',
  arrows: 'M2 5h12l-3-3M14 11H2l3 3',
  note: 'M3 1.5h7l3 3v10H3zM6 8h4M6 11h4',
}

/** The terms that a person must see before agreeing to an invitation. */
export function EssentialTerms(props: {
  manifest: Manifest
  review: ConsentPreviewView
  /** Whether the operating system isolates tasks on this computer. */
  isContained: boolean
  /** The practice project has no network beyond this computer. */
  isPractice: boolean
}): JSX.Element {
  const { manifest, review, isContained, isPractice } = props
  const { lowered = {} } = review
  const text = messages.prompt.terms
  const asked = requestedLimits(manifest)
  const limit = (name: keyof typeof asked): number => lowered[name] ?? asked[name]
  const { relays, stun } = review.intermediaries
  const servers = stun === undefined ? relays : [...relays, stun]
  const { processors } = review
  return (
    <ul class="essentials illustrated">
      <Term sign="chip">
        {text.processors(processors)}
        <ShareBar used={Math.max(processors.away, processors.here)} total={processors.total} />
      </Term>
      <Term sign="gauge">
        {text.limits({
          memory: megabytes(limit('ramMbMax')),
          disk: count(limit('storageGbMax')),
          network: count(limit('bandwidthMbpsMax')),
        })}
      </Term>
      <Term sign="clock">{text.duration(span(lowered.lifetimeMs ?? manifest.lifetime_s * 1000))}</Term>
      {isContained ? (
        <Term sign="lock">{text.contained}</Term>
      ) : (
        <Term sign="warning">{text.notContained}</Term>
      )}
      {(lowered.data ?? manifest.data).includes('personal') && <Term sign="warning">{text.personal}</Term>}
      <Term sign="eye">{isPractice ? text.othersInPractice : text.others}</Term>
      {servers.length > 0 && <Term sign="arrows">{text.servers(servers.join(', '))}</Term>}
      {!isPractice && <Term sign="note">{text.notes}</Term>}
    </ul>
  )
}

function Term({ sign, children }: { sign: keyof typeof SIGNS; children: ComponentChildren }): JSX.Element {
  return (
    <li>
      <svg viewBox="0 0 16 16" aria-hidden="true">
        <path d={SIGNS[sign]} />
      </svg>
      <div>{children}</div>
    </li>
  )
}
