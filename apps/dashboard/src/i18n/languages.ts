export const LANGUAGES = { en: 'English', de: 'Deutsch' } as const
export type Language = keyof typeof LANGUAGES

/**
 * The user's first supported language, or English.
 * @param locales preferred locales in order, such as `de-AT`
 */
export function selectLanguage(locales: readonly (string | null)[]): Language {
  const wanted = locales.map((locale) => locale?.slice(0, 2).toLowerCase())
  return wanted.find((name): name is Language => name === 'en' || name === 'de') ?? 'en'
}
