import type { ControlClient } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { getControlClient } from '../agent/connection.ts'
import { messages } from '../i18n/index.ts'
import { saveJson } from './basics.tsx'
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

/** A button that saves the proof of an entry in the audit log. */
export function ProofButton({ index, actions }: { index: number; actions: ActionRunner }): JSX.Element {
  const { proof, entry } = messages.consents
  const label = `${proof}: ${entry(index)}`
  const save: Action = async (agent) => saveJson(`askee-proof-${index}.json`, await agent.proveAudit(index))
  return <ActionButton class="link small" text={proof} label={label} actions={actions} act={save} />
}
