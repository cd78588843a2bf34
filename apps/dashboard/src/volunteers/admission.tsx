import type { AdmissionModeView } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { useActionRunner } from '../components/actions.tsx'
import { ErrorAlert } from '../components/basics.tsx'
import { Choice, optionsOf } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'

/** States who can read the project's programs and data, and lets the researcher change it. @param version reloads the setting when it changes */
export function AdmissionSetting(props: { version?: string; onChange?(): void }): JSX.Element | null {
  const { version = '', onChange } = props
  const { value, reload } = useAgentQuery((agent) => agent.admission(), version)
  const act = useActionRunner()
  if (value === undefined) return null
  const text = messages.admission
  // The change applies at once to running jobs, and the arrow keys alone change a drop-down list.
  const change = (mode: AdmissionModeView): Promise<void> =>
    act.run(async (agent) => {
      if (confirm(`${text.readers[mode]} ${text.confirm}`))
        await agent.setAdmission({ mode }).then(onChange).finally(reload)
    })
  return (
    <div class="admission">
      <ul class="rows">
        <Choice
          id="admission"
          label={text.label}
          value={value.mode}
          options={optionsOf(text.modes)}
          onChange={change}
        />
      </ul>
      <p class="quiet" role="status">
        {text.readers[value.mode]}
      </p>
      <ErrorAlert error={act.error} />
    </div>
  )
}
