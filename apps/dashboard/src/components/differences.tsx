import type { ConsentPreviewView } from '@askee/client'
import { CONSENT_LIMIT_DEFINITIONS, LIMIT_NAMES, type LimitName } from '@askee/consent/terms'
import type { JSX } from 'preact'
import { count, lookUp, messages, span } from '../i18n/index.ts'
import { formatLimit } from '../invitation/choices.ts'
import { Section } from './basics.tsx'

type Difference = NonNullable<ConsentPreviewView['differences']>[number]

/** A table of the terms in which an invitation differs from the consent that is currently in force. */
export function TermDifferencesTable({ of }: { of: readonly Difference[] }): JSX.Element {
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
      <p class="quiet">{text.beside}</p>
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
