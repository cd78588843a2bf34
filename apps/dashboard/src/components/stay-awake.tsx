import type { JSX } from 'preact'
import { messages } from '../i18n/index.ts'
import { Checkbox } from './controls.tsx'

/** The checkbox of the rule `stay awake`. */
export function StayAwakeRow(props: { checked: boolean; onChange: (checked: boolean) => void }): JSX.Element {
  return (
    <li>
      <Checkbox id="rule-stayAwake" label={messages.rules.stayAwake} {...props} />
    </li>
  )
}
