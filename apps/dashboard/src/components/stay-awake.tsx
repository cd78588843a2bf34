import type { JSX } from 'preact'
import { messages } from '../i18n/index.ts'

/** The checkbox of the rule `stay awake`. */
export function StayAwakeRow(props: { checked: boolean; onChange: (checked: boolean) => void }): JSX.Element {
  return (
    <li>
      <label>
        <input
          type="checkbox"
          id="rule-stayAwake"
          checked={props.checked}
          onChange={(event) => props.onChange(event.currentTarget.checked)}
        />
        {messages.rules.stayAwake}
      </label>
    </li>
  )
}
