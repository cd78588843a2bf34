import languages from './languages.json' with { type: 'json' }

/** The code of a language. Its messages are in the folder of that name. */
export type Language = keyof typeof languages
export const LANGUAGES: Readonly<Record<Language, { name: string; machineTranslated: boolean }>> = languages

/**
 * The user's first supported language, or English.
 * @param locales preferred locales in order, such as `de-AT`
 */
export function selectLanguage(locales: readonly (string | null)[]): Language {
  const wanted = locales.map((locale) => locale?.toLowerCase().split(/[-_]/)[0] ?? '')
  return wanted.find((code): code is Language => Object.keys(LANGUAGES).includes(code)) ?? 'en'
}
