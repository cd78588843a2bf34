import type { Session } from 'electron'
import type { SettingsStore } from '../settings.ts'

/**
 * Copies the language that the user chose in the window (`apps/dashboard/src/preferences.ts`) to the settings, now and after
 * each change. The tray reads it there, because a browser session for reading the cookie takes 6 MiB.
 */
export function followLanguage({ cookies }: Session, settings: SettingsStore, onChange: () => void): void {
  const copy = async (): Promise<void> => {
    const [chosen] = await cookies.get({ name: 'askee.language' })
    const language = chosen?.value ?? ''
    try {
      if (language !== settings.get().language) settings.set({ language })
    } finally {
      onChange()
    }
  }
  // If the settings cannot be written, the change lasts until the app quits.
  const update = (): void => void copy().catch(() => undefined)
  cookies.on('changed', update)
  update()
}
