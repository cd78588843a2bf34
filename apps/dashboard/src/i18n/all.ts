/** The message catalogs of all languages, for the desktop app's tray. */
import { de } from './de.ts'
import { en, type Messages } from './en.ts'
import type { Language } from './languages.ts'

export { createFormatters } from './formats.ts'
export { selectLanguage } from './languages.ts'
export { describeWorkState, type StatusText } from './status-text.ts'
export type { Messages }

export function getMessages(language: Language): Messages {
  return language === 'de' ? de : en
}
