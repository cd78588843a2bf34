import type { ReviewView } from '@askee/client'
import { LIMIT_NAMES, LIMITS } from '@askee/consent/terms'
import type { JSX } from 'preact'
import { showLimit } from '../invitation/choices.ts'
import { count, span } from '../words/format.ts'
import { words } from '../words/index.ts'
import { Section } from './basics.tsx'

type Difference = NonNullable<ReviewView['differences']>[number]

/** A table of the terms that differ from the live consent. */
export function Differences({ of }: { of: readonly Difference[] }): JSX.Element {
  const text = words.review
  return (
    <Section title={text.changes}>
      <table class="changes">
        <thead>
          <tr>
            <th scope="col">{words.terms.term}</th>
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

/** The agent identifies terms by their claim names. */
function nameOf(field: string): string {
  const limit = LIMIT_NAMES.find((name) => LIMITS[name].claim === field)
  return limit === undefined ? (words.terms.names[field] ?? field) : words.limits[limit].name
}

function shown(field: string, value: string): string {
  const limit = LIMIT_NAMES.find((name) => LIMITS[name].claim === field)
  if (limit !== undefined) return showLimit(limit, Number(value))
  if (field === 'lifetime_ms') return span(Number(value))
  if (field === 'max_renewals') return count(Number(value))
  // Purposes are the requester's text. A dash means that there is none.
  if (field === 'purpose' && value !== '—') return words.quoted(value)
  return words.terms.values[value] ?? value
}
