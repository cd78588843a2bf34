// The entry point `@askee/dashboard/words`, which is now `@askee/dashboard/i18n`.

export type { /** @deprecated */ Messages as Words } from '../src/i18n/all.ts'
export * from '../src/i18n/all.ts'
export { /** @deprecated */ getMessages as wordsIn } from '../src/i18n/all.ts'
export { /** @deprecated */ createFormatters as formatsIn } from '../src/i18n/formats.ts'
export { /** @deprecated */ selectLanguage as languageOf } from '../src/i18n/languages.ts'
export {
  /** @deprecated */ describeWorkState as sentenceOf,
  /** @deprecated */ type StatusText as Sentence,
} from '../src/i18n/status-text.ts'
