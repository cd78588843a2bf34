import { getPreference, setPreference } from '../preferences.ts'
import { getMessages } from './all.ts'
import { createFormatters } from './formats.ts'
import { type Language, selectLanguage } from './languages.ts'

/** The window's language. `setLanguage` changes it. */
export const language: Language = selectLanguage([getPreference('language'), ...navigator.languages])
export const messages = getMessages(language)
export const { bytes, clockTime, count, day, duration, energy, megabytes, moment, span, work } =
  createFormatters(language)

export function setLanguage(next: Language): void {
  setPreference('language', next)
  location.reload()
}

/** A requester's name is its own claim, so it is shown in quotation marks. */
export function requesterName(name: string | null): string {
  return name === null ? messages.now.somebody : messages.quoted(name)
}
