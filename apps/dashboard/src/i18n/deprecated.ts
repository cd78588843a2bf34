// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
// The entry point `@askee/dashboard/words`, which is now `@askee/dashboard/i18n`.
export * from './all.ts'
/** @deprecated Use {@link StatusText}. */
export type { StatusText as Sentence } from './status-text.ts'
/** @deprecated Use {@link Messages}. */
export type { Messages as Words } from './en.ts'
/** @deprecated Use {@link createFormatters}. */
export { createFormatters as formatsIn } from './formats.ts'
/** @deprecated Use {@link selectLanguage}. */
export { selectLanguage as languageOf } from './languages.ts'
/** @deprecated Use {@link describeWorkState}. */
export { describeWorkState as sentenceOf } from './status-text.ts'
/** @deprecated Use {@link getMessages}. */
export { getMessages as wordsIn } from './all.ts'
