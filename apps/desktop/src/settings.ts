import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { renameWithRetrySync } from '@askee/core'

/** What the app remembers between starts. */
export interface StoredSettings {
  readonly isLoginAnswered: boolean
  readonly notifications: boolean
  /** Hashes of the notices that were shown, oldest first. */
  readonly announced: readonly string[]
  /** When the last notification with thanks or news was shown. */
  readonly lastStoryAt: number
  /** The language chosen in the window; empty for the system's, and null until it has been copied from there. */
  readonly language: string | null
}

export interface SettingsStore {
  get(): StoredSettings
  /** @throws if the file cannot be written; the change then lasts until the app quits */
  set(change: Partial<StoredSettings>): void
}

/** Opens the settings file. A missing or damaged file, or a field of the wrong type, gives the default. */
export function openSettings(file: string): SettingsStore {
  const { isLoginAnswered, notifications, announced, lastStoryAt, language } = readObject(file)
  let settings: StoredSettings = {
    isLoginAnswered: isLoginAnswered === true,
    notifications: notifications !== false,
    announced: Array.isArray(announced) ? announced.map(String) : [],
    lastStoryAt: typeof lastStoryAt === 'number' ? lastStoryAt : 0,
    language: typeof language === 'string' ? language : null,
  }
  return {
    get: () => settings,
    set(change) {
      settings = { ...settings, ...change }
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(`${file}.new`, JSON.stringify(settings), { flush: true })
      renameWithRetrySync(`${file}.new`, file)
    },
  }
}

function readObject(file: string): Record<string, unknown> {
  try {
    return Object(JSON.parse(readFileSync(file, 'utf8')))
  } catch {
    return {}
  }
}
