import type { ConsentPreviewView } from '@askee/client'
import { CONSENT_LIMIT_DEFINITIONS, LIMIT_NAMES, type LimitName } from '@askee/consent/terms'
import type { JSX } from 'preact'
import { count, lookUp, messages, span } from '../i18n/index.ts'
import { formatLimit } from '../invitation/choices.ts'
import { Section } from './basics.tsx'

type Difference = NonNullable<ConsentPreviewView['differences']>[number]

/** How the reviewed terms relate to the user's earlier consents and choices. */
export function EarlierConsent(props: {
  review: ConsentPreviewView
  /** Whether the user has changed no term on this screen. */
  isUntouched: boolean
  isCompact?: boolean
}): JSX.Element {
  const { differences, replaces = [], remains = [], lowered = {} } = props.review
  const Differences = props.isCompact ? WiderTerms : TermDifferencesTable
  const text = messages.review
  const notes = [
    props.isUntouched && Object.keys(lowered).length > 0 && text.remembered,
    replaces.length > 0 ? text.replaces : remains.length > 0 && text.beside,
  ].filter(Boolean)
  return (
    <>
      {notes.length > 0 && <p class="quiet">{notes.join(' ')}</p>}
      {differences !== null && differences.length > 0 && <Differences of={differences} />}
    </>
  )
}

/** One sentence with the terms that are wider than the user last chose, for screens that show the purpose anyway. */
export function WiderTerms(props: {
  of: readonly Difference[]
  /** Further changes, formatted. */
  others?: readonly string[]
}): JSX.Element | null {
  const changes = props.of
    .filter(({ field, effect }) => effect === 'wider' && field !== 'purpose')
    .map(({ field, before, after }) => `${nameOf(field)} ${shown(field, before)} → ${shown(field, after)}`)
    .concat(props.others ?? [])
  if (changes.length === 0) return null
  return (
    <p role="status">
      <b>{messages.review.wider}</b> · {changes.join(' · ')}
    </p>
  )
}

/** A table of the terms in which an invitation differs from what the user last chose. */
function TermDifferencesTable({ of }: { of: readonly Difference[] }): JSX.Element {
  const text = messages.review
  return (
    <Section title={text.changes}>
      <table class="changes">
        <thead>
          <tr>
            <th scope="col">{messages.terms.term}</th>
            <th scope="col" class="number">
              {text.before}
            </th>
            <th scope="col" class="number">
              {text.after}
            </th>
          </tr>
        </thead>
        <tbody>
          {of.map(({ field, before, after, effect }) => (
            <tr key={`${field} ${before} ${after}`}>
              <th scope="row">
                {nameOf(field)} {effect === 'wider' && <b>{text.wider}</b>}
              </th>
              <td class="number">{shown(field, before)}</td>
              <td class="number">{shown(field, after)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </Section>
  )
}

/** Returns the limit that a field of the consent token holds, or undefined if the field is not a limit. */
function limitOf(field: string): LimitName | undefined {
  return LIMIT_NAMES.find((name) => CONSENT_LIMIT_DEFINITIONS[name].claim === field)
}

function nameOf(field: string): string {
  const limit = limitOf(field)
  return limit === undefined ? (lookUp(messages.terms.names, field) ?? field) : messages.limits[limit].name
}

function shown(field: string, value: string): string {
  const limit = limitOf(field)
  if (limit !== undefined) return formatLimit(limit, Number(value))
  if (field === 'lifetime_ms') return span(Number(value))
  if (field === 'max_renewals') return count(Number(value))
  // Purposes are the requester's text. A dash means that there is none.
  if (field === 'purpose' && value !== '—') return messages.quoted(value)
  return lookUp(messages.terms.values, value) ?? value
}
