import type { ControlClient } from '@askee/client'
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { getControlClient } from '../agent/connection.ts'
import { messages } from '../i18n/index.ts'
import { ErrorAlert, saveJson } from './basics.tsx'
import { Button, type ButtonProps } from './controls.tsx'

type Action = (agent: ControlClient) => Promise<unknown>

export interface ActionRunner {
  /** Runs an action, even while others are pending. Never rejects; a failure appears in `error`. */
  run(act: Action): Promise<void>
  readonly busy: boolean
  /** The error of the action that failed last. Starting another action clears it. */
  readonly error: unknown
}

/** Tracks the pending state and errors of a screen's user actions. */
export function useActionRunner(): ActionRunner {
  const [running, setRunning] = useState(0)
  const [error, setError] = useState<unknown>()
  const run = async (act: Action): Promise<void> => {
    setRunning((count) => count + 1)
    setError(undefined)
    try {
      await act(getControlClient())
    } catch (thrown) {
      setError(thrown)
    } finally {
      setRunning((count) => count - 1)
    }
  }
  return { run, busy: running > 0, error }
}

/** A button that runs an action. It shows a busy state and ignores clicks until the action ends. */
export function ActionButton(props: ButtonProps & { actions: ActionRunner; act: Action }): JSX.Element {
  const { actions, act, ...button } = props
  const [isWaiting, setWaiting] = useState(false)
  const press = async (): Promise<void> => {
    if (isWaiting) return
    setWaiting(true)
    await actions.run(act)
    setWaiting(false)
  }
  // A busy button stays enabled, because disabling it would move the focus.
  return <Button {...button} busy={isWaiting} onClick={press} />
}

/** A form that runs `act` on submission, at most once at a time, and shows its error. */
export function ActionForm(props: {
  submit: string
  /** The submit button's CSS class. Default: `button`. */
  class?: string
  /** Shown after a successful submission, until the next edit. */
  done?: string
  act: Action
  children: ComponentChildren
}): JSX.Element {
  const actions = useActionRunner()
  const [isDone, setDone] = useState(false)
  return (
    <form
      class="fields"
      onInput={() => setDone(false)}
      onSubmit={(event) => {
        event.preventDefault()
        if (!actions.busy) void actions.run((agent) => props.act(agent).then(() => setDone(true)))
      }}
    >
      {props.children}
      <ErrorAlert error={actions.error} />
      <div class="acts">
        <button type="submit" class={props.class ?? 'button'} aria-busy={actions.busy}>
          {props.submit}
        </button>
        <span class="quiet done" role="status">
          {isDone && props.done}
        </span>
      </div>
    </form>
  )
}

/** A button that saves the proof of an entry in the audit log. */
export function ProofButton({ index, actions }: { index: number; actions: ActionRunner }): JSX.Element {
  const { proof, entry } = messages.consents
  const label = `${proof}: ${entry(index)}`
  const save: Action = async (agent) => saveJson(`askee-proof-${index}.json`, await agent.proveAudit(index))
  return <ActionButton class="link small" text={proof} label={label} actions={actions} act={save} />
}
