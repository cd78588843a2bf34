// The entry point `@askee/dashboard/words`, which is now `@askee/dashboard/i18n`.

export type { /** @deprecated */ Messages as Words } from './all.ts'
export * from './all.ts'
export { /** @deprecated */ getMessages as wordsIn } from './all.ts'
export { /** @deprecated */ createFormatters as formatsIn } from './formats.ts'
export { /** @deprecated */ selectLanguage as languageOf } from './languages.ts'
export {
  /** @deprecated */ describeWorkState as sentenceOf,
  /** @deprecated */ type StatusText as Sentence,
} from './status-text.ts'
