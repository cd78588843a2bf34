import type { ConsentPreviewView, VolunteerChoices } from '@askee/client'
import type { JSX } from 'preact'
import { count, megabytes, messages, span } from '../i18n/index.ts'
import { type Manifest, requestedLimits } from '../invitation/manifest.ts'

/** The terms that a person must see before agreeing to an invitation. */
export function EssentialTerms(props: {
  manifest: Manifest
  review: ConsentPreviewView
  /** The limits that the user has lowered. */
  choices?: VolunteerChoices
  /** Whether the operating system isolates tasks on this computer. */
  isContained: boolean
}): JSX.Element {
  const { manifest, review, choices = {}, isContained } = props
  const text = messages.prompt.terms
  const asked = requestedLimits(manifest)
  const limit = (name: keyof typeof asked): number => Math.min(choices[name] ?? asked[name], asked[name])
  const { relays = [], stun } = review.intermediaries ?? {}
  const servers = stun === undefined ? relays : [...relays, stun]
  const lines = [
    ...(review.processors === undefined ? [] : [text.processors(review.processors)]),
    text.limits({
      memory: megabytes(limit('ramMbMax')),
      disk: count(limit('storageGbMax')),
      network: count(limit('bandwidthMbpsMax')),
    }),
    text.duration(span(choices.lifetimeMs ?? manifest.lifetime_s * 1000)),
    isContained ? text.contained : text.notContained,
    ...((choices.data ?? manifest.data).includes('personal') ? [text.personal] : []),
    text.others,
    ...(servers.length === 0 ? [] : [text.servers(servers.join(', '))]),
    text.notes,
  ]
  return (
    <ul class="essentials">
      {lines.map((line) => (
        <li key={line}>{line}</li>
      ))}
    </ul>
  )
}
