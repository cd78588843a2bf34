import type { JSX } from 'preact'
import { language, messages } from '../i18n/index.ts'
import { LANGUAGES } from '../i18n/languages.ts'

/** The note below translated terms. The text that a volunteer signs is always English. */
export function TranslationNote(): JSX.Element | null {
  if (language === 'en') return null
  return (
    <p class="quiet small translation">
      {messages.binding} {LANGUAGES[language].machineTranslated && messages.machineTranslated}
    </p>
  )
}
