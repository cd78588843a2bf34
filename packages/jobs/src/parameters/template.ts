import { posix } from 'node:path'
import { escapeTerminalText } from '@askee/core/text'
import { usageError } from '../errors.ts'
import { type Emit, warning } from '../events.ts'
import { isMisspelling } from './spelling.ts'
import { normalizeColumnName } from './table.ts'

export const DEFAULT_PLACEHOLDER = '{}'
/** Matches a placeholder such as `{name}`, with an optional modifier. Doubled braces escape it. */
const FIELD = /\{(\{[^{}]+\})\}|\{([^{}]*?)(\/\/|\/\.|\/|\.)?\}/g
/** Matches text in braces that looks like a parameter name, unlike `{"a": 1}`, `{print $1}` or `{2,3}`. */
export const PARAMETER_NAME = /^\p{L}[\p{L}\p{N}_-]*$/u
/** Matches the characters that are typical of JSON, scripts and regular expressions. */
const CODE = /["$;=,|\\]/g

const withoutExtension = (path: string): string => path.replace(/\.[^/.]*$/, '')
/** The path modifiers of GNU parallel's replacement strings: `{.}`, `{/}`, `{//}` and `{/.}`. */
const MODIFIERS = {
  '': (path: string) => path,
  '.': withoutExtension,
  '/': (path: string) => posix.basename(path),
  '//': (path: string) => posix.dirname(path),
  '/.': (path: string) => withoutExtension(posix.basename(path)),
} as const

/** A placeholder in an argument, which is filled in for each task. */
export interface TemplateField {
  /** What fills the placeholder: the input's name, the task's number, or the parameter with this index. */
  readonly source: 'input' | 'number' | number
  readonly modifier: keyof typeof MODIFIERS
}

/** An argument or environment value, parsed into literal text and placeholders. */
export type ArgumentTemplate = readonly (string | TemplateField)[]

/** The values that fill the placeholders of one task. */
export interface TemplateValues {
  readonly input: string
  readonly number: number
  readonly parameters: readonly string[]
}

/** Returns the names that appear in braces in the arguments. They probably refer to columns of the table. */
export function findPlaceholderNames(words: readonly string[]): string[] {
  return words.flatMap((word) =>
    [...word.matchAll(FIELD)].flatMap(([, , name]) => (/^(?:\d*|#)$/.test(name ?? '') ? [] : (name ?? []))),
  )
}

/**
 * Parses an argument into text and placeholders.
 * @param placeholder the text that stands for the input. If it is not the default, `{}`, `{#}` and `{.}` are literal text
 * @param parameters the names of the columns and sweeps
 * @param emit receives a warning for other text in braces that may be meant as a parameter
 * @throws AskeeError `cli/usage` if the run has parameters and a placeholder is misspelled or ambiguous
 */
export function parseTemplate(
  word: string,
  placeholder: string,
  parameters: readonly string[],
  emit?: Emit,
): ArgumentTemplate {
  const isDefault = placeholder === DEFAULT_PLACEHOLDER
  const fieldOf = (name: string, modifier: TemplateField['modifier']): TemplateField | undefined => {
    if (name === '') return isDefault ? { source: 'input', modifier } : undefined
    // A column may be called `No.` or `#`.
    if (parameters.includes(name + modifier))
      return { source: indexOfParameter(name + modifier, parameters), modifier: '' }
    if (name === '#' && isDefault) return { source: 'number', modifier }
    const index = indexOfParameter(name, parameters)
    if (index >= 0) return { source: index, modifier }
    if (parameters.length > 0 && name !== '#') reportUnknownName(name, parameters, emit)
    return undefined
  }
  const parts: (string | TemplateField)[] = []
  for (const [i, piece] of (isDefault ? [word] : word.split(placeholder)).entries()) {
    if (i > 0) parts.push({ source: 'input', modifier: '' })
    let at = 0
    for (const found of piece.matchAll(FIELD)) {
      const [whole, escaped, name = '', modifier = ''] = found
      const field = escaped === undefined ? fieldOf(name, modifier as TemplateField['modifier']) : undefined
      const text = escaped !== undefined && parameters.length > 0 ? escaped : whole
      parts.push(piece.slice(at, found.index), field ?? text)
      at = found.index + whole.length
    }
    parts.push(piece.slice(at))
  }
  return parts
}

function reportUnknownName(name: string, parameters: readonly string[], emit: Emit | undefined): void {
  const problem = escapeTerminalText(
    `{${name}} is no parameter; there are ${parameters.map((one) => `{${one}}`).join(', ')}. To pass it on as text, write {{${name}}}`,
  )
  if (PARAMETER_NAME.test(name) || parameters.some((one) => isMisspelling(name, one)))
    throw usageError(problem)
  const isCode = name.match(CODE)?.some((character) => !parameters.join('').includes(character))
  if (!isCode) emit?.(warning('unused-parameter', problem))
}

/** Finds a parameter by exact name, normalized name or 1-based position. Returns -1 if there is none. */
export function indexOfParameter(name: string, parameters: readonly string[]): number {
  const spelling = parameters.includes(name) ? String : normalizeColumnName
  const found = parameters.flatMap((one, i) => (spelling(one) === spelling(name) ? i : []))
  if (found.length > 1)
    throw usageError(
      `{${escapeTerminalText(name)}} is ambiguous. Rename a column, or write ${found.map((i) => `{${i + 1}}`).join(' or ')}`,
    )
  if (found[0] !== undefined) return found[0]
  return /^[1-9]\d*$/.test(name) && Number(name) <= parameters.length ? Number(name) - 1 : -1
}

export function listTemplateFields(templates: readonly ArgumentTemplate[]): TemplateField[] {
  return templates.flat().filter((part) => typeof part !== 'string')
}

/** Returns the placeholders that may name a file to read: each is a whole argument or option value, and does not follow `-o`. */
export function findPossibleInputs(templates: readonly ArgumentTemplate[]): Set<TemplateField['source']> {
  const shapes = templates.map((parts) =>
    parts.map((part) => (typeof part === 'string' ? part : `{${part.modifier}}`)).join(''),
  )
  const isOutput = (option = ''): boolean => /^--?(?:o|[\w-]*out(?:put|file)?|log)=?$/.test(option)
  const whole = templates.filter((_, i) => {
    const found = /^([\w-]+=)?\{\}$/.exec(shapes[i] ?? '')
    return found !== null && !isOutput(found[1] ?? shapes[i - 1])
  })
  return new Set(listTemplateFields(whole).map(({ source }) => source))
}

export function fillTemplate(template: ArgumentTemplate, values: TemplateValues): string {
  const { input, number, parameters } = values
  const fill = ({ source, modifier }: TemplateField): string =>
    MODIFIERS[modifier](
      source === 'input' ? input : source === 'number' ? String(number) : (parameters[source] ?? ''),
    )
  return template.map((part) => (typeof part === 'string' ? part : fill(part))).join('')
}
