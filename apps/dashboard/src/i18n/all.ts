/** The message catalogs of all languages, for the desktop app's tray. */
import { de } from './de.ts'
import { en, type Words } from './en.ts'
import type { Language } from './languages.ts'

export { formatsIn } from './formats.ts'
export { languageOf } from './languages.ts'
export { type Sentence, sentenceOf } from './status-text.ts'
export type { Words }

export function wordsIn(language: Language): Words {
  return language === 'de' ? de : en
}
