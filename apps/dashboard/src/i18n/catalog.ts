import { type Formatters, IntlMessageFormat } from 'intl-messageformat'
import { createFormatters } from './formats.ts'
import type { Language } from './languages.ts'
import { sanitizeForQuoting } from './sanitize.ts'

/** The content of a language file: nested objects and arrays of messages in ICU MessageFormat. */
export type Catalog = object

/**
 * The messages of an English language file. The type of `Json` has no argument names and no array lengths, so the generated
 * `Signatures` list each entry that is not a plain string, a pair of them or a group with fixed keys.
 */
export type MessagesOf<Json, Signatures> = string extends keyof Signatures
  ? Signatures
  : Json extends string | string[]
    ? unknown extends Signatures
      ? PlainMessage<Json>
      : Signatures
    : { [Key in keyof Json]: MessagesOf<Json[Key], Key extends keyof Signatures ? Signatures[Key] : unknown> }
type PlainMessage<Json> = Json extends string ? string : [string, string]

type Arguments = Record<string, string | number | boolean>

/**
 * Turns catalogs into the messages that the generated types describe. A message without arguments is a string. Any
 * other is a function of its only argument, or of an object with all its arguments.
 * @param getTranslation called whenever a message is read. English stands in for a missing or broken translation
 */
export function createMessages<Messages>(
  english: Catalog,
  language: Language,
  getTranslation: () => Catalog,
): Messages {
  const formatters = createIcuFormatters(language)

  function format(message: string, values: Arguments, locale: Language): string {
    return new IntlMessageFormat(message, locale, undefined, { formatters, ignoreTag: true }).format(
      values,
    ) as string
  }

  function translate(source: string, path: readonly string[], values: Arguments): string {
    const translation = path.reduce<unknown>(
      (node, key) => (node as Arguments | undefined)?.[key],
      getTranslation(),
    )
    try {
      if (typeof translation === 'string' && translation !== '') return format(translation, values, language)
    } catch {
      // A translator's mistake must not break the screen.
    }
    return format(source, values, 'en')
  }

  function read(source: string, path: readonly string[]): unknown {
    const first = /\{\s*(\w+)/.exec(source)?.[1]
    if (first === undefined) return translate(source, path, {})
    return (value: Arguments | string | number): string => {
      const values = typeof value === 'object' ? value : { [first]: value }
      // Every quotation passes through this message, in every language.
      return translate(
        source,
        path,
        path[0] === 'quoted' ? { text: sanitizeForQuoting(String(value)) } : values,
      )
    }
  }

  function build(catalog: Catalog, parent: readonly string[]): unknown {
    // Without a prototype, a code such as `constructor` finds no message.
    const messages: object = Array.isArray(catalog) ? [] : Object.create(null)
    for (const [key, source] of Object.entries(catalog)) {
      const path = [...parent, key]
      const property =
        typeof source === 'string' ? { get: () => read(source, path) } : { value: build(source, path) }
      Object.defineProperty(messages, key, { ...property, enumerable: true })
    }
    return messages
  }

  return build(english, []) as Messages
}

/** `{at, date}` is a day, and `{at, time}` a time of day, with its date unless that is today. */
function createIcuFormatters(language: Language): Formatters {
  const { count, day, moment } = createFormatters(language)
  return {
    getNumberFormat: () => ({ format: count }) as Intl.NumberFormat,
    getDateTimeFormat: (_, options) => ({ format: options?.hour ? moment : day }) as Intl.DateTimeFormat,
    getPluralRules: (locale, options) => new Intl.PluralRules(locale, options),
  }
}

/** Returns the message for a code from the agent, or undefined if the catalog does not know the code. */
export function lookUp<T>(messages: Readonly<Record<string, T>>, code: string): T | undefined {
  return messages[code]
}
