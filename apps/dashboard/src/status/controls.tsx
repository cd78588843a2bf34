import type { ControlClient, WorkStateView } from '@askee/client'
import { MINUTE } from '@askee/core/units'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionButton, type ActionRunner } from '../components/actions.tsx'
import { Checkbox, Choice, optionsOf } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'
import { canWorkNow, findOverrideEnd, WORK_NOW } from './work-now.ts'

const PAUSES = {
  quarter: { forMs: 15 * MINUTE },
  hour: { forMs: 60 * MINUTE },
  three: { forMs: 180 * MINUTE },
  tomorrow: { until: 'tomorrow' },
  resumed: { until: 'resumed' },
} as const

/** The buttons below the status. */
export function WorkControls(props: {
  work: WorkStateView
  actions: ActionRunner
  reload(): void
}): JSX.Element {
  const { work, actions, reload } = props
  const [pause, setPause] = useState<keyof typeof PAUSES>('hour')
  const text = messages.now
  const button = (
    name: string,
    act: (agent: ControlClient) => Promise<unknown>,
    style = 'plain',
  ): JSX.Element => (
    <ActionButton class={style} text={name} actions={actions} act={(agent) => act(agent).then(reload)} />
  )
  const isPaused = work.state === 'paused' || work.state === 'finishing'
  const offersWork = canWorkNow(work)
  const overrideEnd = isPaused ? undefined : findOverrideEnd(work)
  return (
    <>
      <div class="acts">
        {offersWork && button(messages.prompt.workNow, (agent) => agent.runAnyway(WORK_NOW), 'button')}
        {overrideEnd !== undefined && button(messages.why.helps.obey, (agent) => agent.resumeWork())}
        <span class="pair-act">
          {/* Pause and Resume are one element, so that it keeps the keyboard focus. */}
          {isPaused
            ? button(text.resume, (agent) => agent.resumeWork(), 'button')
            : button(text.pause, (agent) => agent.pause(PAUSES[pause]))}
          {!isPaused && (
            <Choice
              inline
              id="pause"
              label={text.pauseFor}
              labelClass="unseen"
              value={pause}
              options={[...optionsOf(text.pauses), ['resumed', messages.tray.untilResumed]]}
              onChange={setPause}
            />
          )}
        </span>
        {work.state === 'working' && button(text.finish, (agent) => agent.finish())}
        {work.state === 'finishing' && button(text.pauseNow, (agent) => agent.pause(PAUSES.resumed))}
      </div>
      {offersWork && <p class="quiet small">{messages.prompt.workNowNote}</p>}
      {overrideEnd !== undefined && <p class="quiet small">{messages.rules.overridden(overrideEnd)}</p>}
    </>
  )
}

export function RuleSwitches({ actions }: { actions: ActionRunner }): JSX.Element | null {
  const { value, reload } = useAgentQuery((agent) => agent.rules())
  if (value === undefined) return null
  const set = (change: { quiet: boolean } | { pluggedInOnly: boolean }) =>
    actions.run((agent) => agent.setRules(change).finally(reload))
  return (
    <div class="switches">
      <Checkbox
        id="plugged-in"
        label={messages.tray.pluggedInOnly}
        checked={value.pluggedInOnly === true}
        onChange={(pluggedInOnly) => set({ pluggedInOnly })}
      />
      <Checkbox
        id="quiet"
        label={messages.tray.quiet}
        checked={value.quiet === true}
        onChange={(quiet) => set({ quiet })}
      />
    </div>
  )
}
