import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { messages } from '../i18n/index.ts'
import { desktop } from './desktop.ts'

/**
 * Asks on a consent screen whether the desktop app should start at login. `row` is null in a browser and for the practice project.
 * `apply` stores the answer, and is called when the user agrees.
 */
export function useLoginQuestion(isPractice: boolean): {
  row: JSX.Element | null
  apply(): Promise<unknown>
} {
  const [isWanted, setWanted] = useState<boolean>()
  useEffect(() => {
    void desktop?.settings().then(({ startAtLogin, isLoginAnswered }) => {
      if (startAtLogin !== null) setWanted(startAtLogin || !isLoginAnswered)
    })
  }, [])
  if (isWanted === undefined || isPractice) return { row: null, apply: async () => undefined }
  const row = (
    <label class="login">
      <input
        type="checkbox"
        checked={isWanted}
        onChange={(event) => setWanted(event.currentTarget.checked)}
      />
      {messages.tray.atLogin}
    </label>
  )
  return { row, apply: async () => desktop?.setSettings({ startAtLogin: isWanted }) }
}
