import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'

export interface ActionRunner {
  /** Runs an action, even while others are pending. Never rejects; a failure appears in `error`. */
  run(act: () => Promise<unknown>): Promise<void>
  readonly busy: boolean
  /** The last failure since an action was started. */
  readonly error: unknown
}

/** Tracks the pending state and errors of a screen's user actions. */
export function useActionRunner(): ActionRunner {
  const [running, setRunning] = useState(0)
  const [error, setError] = useState<unknown>()
  const run = async (act: () => Promise<unknown>): Promise<void> => {
    setRunning((count) => count + 1)
    setError(undefined)
    try {
      await act()
    } catch (thrown) {
      setError(thrown)
    } finally {
      setRunning((count) => count - 1)
    }
  }
  return { run, busy: running > 0, error }
}

/** A button that runs an action. It shows a busy state and ignores clicks until the action ends. */
export function ActionButton(props: {
  actions: ActionRunner
  act: () => Promise<unknown>
  class: string
  label?: string
  disabled?: boolean
  children: ComponentChildren
}): JSX.Element {
  const { actions, act, label, disabled = false } = props
  const [isWaiting, setWaiting] = useState(false)
  const press = async (): Promise<void> => {
    if (isWaiting) return
    setWaiting(true)
    await actions.run(act)
    setWaiting(false)
  }
  // A busy button stays enabled, because disabling it would move the focus.
  return (
    <button
      type="button"
      class={props.class}
      aria-label={label}
      aria-busy={isWaiting}
      disabled={disabled}
      onClick={() => void press()}
    >
      {props.children}
    </button>
  )
}
