import { getPreference, setPreference } from '../preferences.ts'
import { type Language, selectLanguage } from './languages.ts'

/** The window's language. `setLanguage` changes it. */
export const language: Language = selectLanguage([getPreference('language'), ...navigator.languages])

export function setLanguage(next: Language): void {
  setPreference('language', next)
  location.reload()
}
