/** The name of each language, in that language. Its messages are in the folder with its code. */
export const LANGUAGES = {
  en: 'English',
  de: 'Deutsch',
  es: 'Español',
  fr: 'Français',
  pt: 'Português',
  zh: '中文',
} as const
export type Language = keyof typeof LANGUAGES

/** The languages that are offered with a note that a machine translated them. */
export const MACHINE_TRANSLATED: readonly Language[] = ['es', 'fr', 'pt', 'zh']

/**
 * The user's first supported language, or English.
 * @param locales preferred locales in order, such as `de-AT`
 */
export function selectLanguage(locales: readonly (string | null)[]): Language {
  const wanted = locales.map((locale) => locale?.toLowerCase().split(/[-_]/)[0] ?? '')
  return wanted.find((code): code is Language => Object.keys(LANGUAGES).includes(code)) ?? 'en'
}
