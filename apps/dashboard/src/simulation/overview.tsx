import type { JSX } from 'preact'
import { meshMessages } from '../i18n/mesh.ts'
import { Glyph } from './diagrams.tsx'

const CORE_STEPS = [
  ['consent', 'code'],
  ['voting', 'altered'],
  ['gossip', 'quarantine'],
  ['reputation', 'notice'],
  ['sandbox', 'task'],
  ['idle', 'computer'],
  ['revocation', 'terms'],
  ['fragments', 'holder'],
] as const

/** What the simulation is going to show. */
export function Overview(): JSX.Element {
  return (
    <ol class="overview" aria-label={meshMessages.checks}>
      {CORE_STEPS.map(([step, glyph]) => (
        <li key={step}>
          <Glyph name={glyph} label={meshMessages.titles[step]} />
        </li>
      ))}
    </ol>
  )
}
