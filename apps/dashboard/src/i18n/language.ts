import { getPreference, setPreference } from '../preferences.ts'
import { type Language, languageOf } from './languages.ts'

/** The window's language. `setLanguage` changes it. */
export const language: Language = languageOf([getPreference('language'), ...navigator.languages])

export function setLanguage(next: Language): void {
  setPreference('language', next)
  location.reload()
}
