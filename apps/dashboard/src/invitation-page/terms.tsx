import { MIB } from '@askee/core/units'
import type { JSX } from 'preact'
import { count, day, messages, span } from '../i18n/index.ts'
import { formatLimit, visibleLimitNames } from '../invitation/choices.ts'
import { type Manifest, requestedLimits } from '../invitation/manifest.ts'
import { pageMessages } from './messages.ts'

const text = pageMessages.terms

/** The essential terms, in at most 150 words. @param memoryBytes the most that this device gives to a task */
export function ShortTerms(props: {
  manifest: Manifest
  where: 'app' | 'tab'
  memoryBytes?: number | undefined
}): JSX.Element {
  const { manifest, where, memoryBytes = Infinity } = props
  const { ramMbMax, storageGbMax } = requestedLimits(manifest)
  const terms = [
    text[where],
    text.limits({
      memory: formatLimit('ramMbMax', Math.min(ramMbMax, Math.ceil(memoryBytes / MIB))),
      disk: formatLimit('storageGbMax', storageGbMax),
    }),
    text.data,
    manifest.data.includes('personal') && text.personal,
    where === 'tab' && text.script,
    text.duration(span(manifest.lifetime_s * 1000)),
  ]
  return <ul class="terms">{terms.map((term) => term && <li key={term}>{term}</li>)}</ul>
}

/** The rest of an invitation, one click away. */
export function AllLimits({ manifest }: { manifest: Manifest }): JSX.Element {
  const limits = requestedLimits(manifest)
  const rows = [
    ...visibleLimitNames(limits).map((name) => ({
      ...messages.limits[name],
      value: formatLimit(name, limits[name]),
    })),
    { name: text.renewals, note: text.renewalsNote, value: count(manifest.max_renewals) },
  ]
  return (
    <details>
      <summary>{text.more}</summary>
      <ul class="rows">
        {rows.map(({ name, note, value }) => (
          <li key={name}>
            <span>
              {name} <span class="quiet small note">{note}</span>
            </span>
            <span class="number">{value}</span>
          </li>
        ))}
      </ul>
      <p>
        {text.kinds}: {manifest.tasks.kinds.map((kind) => messages.kinds[kind]).join(', ')}
      </p>
      <p>
        {text.validUntil(day(manifest.exp * 1000))} {text.signed} <code>{manifest.iss}</code>
      </p>
    </details>
  )
}

/** The text that a tab's visitor agrees to, one click away. */
export function FullTerms({ terms }: { terms: string }): JSX.Element {
  return (
    <details>
      <summary>{text.full}</summary>
      <p>
        {text.storage} {text.battery}
      </p>
      <pre lang="en">{terms}</pre>
    </details>
  )
}
