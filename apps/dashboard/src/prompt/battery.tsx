import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { getControlClient, useAgentQuery } from '../agent/connection.ts'
import { usePolledQuery } from '../agent/polling.ts'
import { messages } from '../i18n/index.ts'

/**
 * Shows on a consent screen whether this computer works on battery. `row` is null without a battery.
 * `apply` stores a changed answer. Call it before the consent is granted, so that no task starts under the old rule.
 */
export function useBatteryQuestion(): { row: JSX.Element | null; apply(): Promise<unknown> } {
  const { value: hardware } = usePolledQuery(
    (agent) => agent.hardware(),
    '',
    () => false,
  )
  const { value: view } = useAgentQuery((agent) => agent.rules())
  const [answer, setAnswer] = useState<boolean>()
  if (!hardware?.hasBattery || view === undefined) return { row: null, apply: async () => undefined }
  const { pluggedInOnly, rules } = view
  const text = messages.rules
  const row = (
    <label class="login">
      <input
        type="checkbox"
        checked={answer ?? !pluggedInOnly}
        onChange={(event) => setAnswer(event.currentTarget.checked)}
      />
      {rules.battery && !pluggedInOnly ? text.onBatteryAbove(rules.battery) : text.onBattery}
    </label>
  )
  const apply = async (): Promise<unknown> =>
    answer === pluggedInOnly && getControlClient().setRules({ pluggedInOnly: !answer })
  return { row, apply }
}
