/** The checks of a job's options. The command, the TypeScript API and the limits of Python's jobs all pass through them. */
import { inspect } from 'node:util'
import { ADMISSION_MODES, MAX_CAMPAIGN_NAME_LENGTH, MAX_CAMPAIGN_PRIORITY, type Phrase } from '@askee/client'
import { TASK_KINDS } from '@askee/consent/terms'
import { escapeTerminalText } from '@askee/core/text'
import { z } from 'zod'
import { MAX_FUEL, MAX_MEMORY_MB, MAX_OUTPUT_KB, MAX_TASK_TIME } from './campaign/limits.ts'
import { usageError } from './errors.ts'
import { DEFAULT_RUN_OPTIONS, type RunOptions } from './options.ts'
import { isMisspelling } from './parameters/spelling.ts'
import { option, phrase } from './phrase.ts'

export interface ParsedRunOptions extends Omit<RunOptions, 'isStaging'> {
  /** Whether the job runs on this machine, and sends nothing. */
  readonly local?: boolean
}
type Name = Exclude<keyof ParsedRunOptions, 'isAssuranceFixed'>

/** The minimum and maximum of each option that is a whole number. */
export const OPTION_RANGES = {
  compareTime: [1000, MAX_TASK_TIME],
  deadlineMinutes: [1, 90 * 24 * 60],
  f: [0, 10],
  fuel: [1, MAX_FUEL],
  maxFailures: [1, 1_000_000],
  memoryMb: [1, MAX_MEMORY_MB],
  outputKb: [0, MAX_OUTPUT_KB],
  priority: [-MAX_CAMPAIGN_PRIORITY, MAX_CAMPAIGN_PRIORITY],
  provisional: [0, 100_000],
  time: [1, MAX_TASK_TIME],
  wallSeconds: [1, MAX_TASK_TIME / 1000],
} as const

const between = (min: number, max: number) =>
  z.number().min(min).max(max).describe(`a number from ${min} to ${max}`)
const oneOf = (...values: string[]) => z.enum(values).describe(`one of ${values.join(', ')}`)
const flag = z.boolean().describe('true or false')
const text = z
  .string()
  .refine((value) => !value.includes('\0'))
  .describe('text')
const path = text.min(1).describe('a path')
const paths = z.array(path).describe('a list of paths')
// An empty list would be taken for a job with one task and no input.
const inputs = paths.min(1).describe('a list of at least one path')

const OTHER_SCHEMAS: Record<Exclude<Name, keyof typeof OPTION_RANGES>, z.ZodType> = {
  absent: paths,
  absoluteFiles: paths,
  admit: oneOf(...ADMISSION_MODES),
  all: flag,
  assurance: oneOf('strict', 'audited', 'adaptive'),
  attested: flag,
  check: path,
  compare: z.literal(['warn', 'error', false]).describe('warn or error'),
  compareWith: path,
  decimalComma: flag,
  deepStack: flag,
  each: inputs,
  engines: oneOf('any', 'diverse'),
  env: z.record(z.string().regex(/^[^=\0]+$/), text).describe('names of variables, each with a text'),
  executor: oneOf('best', 'native', 'v8', 'portable'),
  files: paths,
  followLinks: flag,
  header: flag,
  inputDir: inputs,
  invitation: text,
  kind: oneOf(...TASK_KINDS),
  literal: flag,
  local: flag,
  minReputation: between(0, 1),
  name: text.min(1).max(MAX_CAMPAIGN_NAME_LENGTH).describe(`1 to ${MAX_CAMPAIGN_NAME_LENGTH} characters`),
  okExit: z.array(z.int()).describe('a list of exit codes'),
  outputDir: path,
  params: path,
  placeholder: text,
  prove: oneOf('factors'),
  purpose: text,
  referee: flag,
  refereeBudget: between(0, 100),
  resend: flag,
  results: z.union([path, paths.min(1)]).describe('one or more paths'),
  retryFailed: flag,
  return: paths,
  runtime: path,
  sweep: z
    .array(z.looseObject({ name: z.string().regex(/^[^/\\\0]+$/), values: z.array(text).min(1) }))
    .describe('names such as seed, each with a list of at least one value'),
  task: text,
  template: paths,
}

const SCHEMAS = new Map(Object.entries(OTHER_SCHEMAS))
for (const [name, [min, max]] of Object.entries(OPTION_RANGES))
  SCHEMAS.set(
    name,
    between(min, max).refine(Number.isInteger).describe(`a whole number from ${min} to ${max}`),
  )

export const RUN_OPTION_NAMES: readonly string[] = [...SCHEMAS.keys()]

const CONFLICTS = [
  ['time', 'wallSeconds'],
  ['task', 'all'],
  ['retryFailed', 'local'],
  ['prove', 'check'],
] as const

/**
 * Checks a job's options, and returns a copy with the defaults. An undefined value counts as omitted.
 * @throws AskeeError `cli/usage` for an unknown option, a wrong value, or options that do not fit together
 */
export function parseRunOptions(given: object): ParsedRunOptions {
  const entries = Object.entries(given).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, parseValue(name, value)]],
  )
  const options: ParsedRunOptions = { ...DEFAULT_RUN_OPTIONS, ...Object.fromEntries(entries) }
  const has = (name: Name): boolean => (options[name] ?? false) !== false
  for (const [one, other] of CONFLICTS)
    if (has(one) && has(other)) throw usageError(phrase`give ${spell(one)} or ${spell(other)}, not both`)
  for (const name of ['all', 'task'] as const)
    if (has(name) && !has('local')) throw usageError(phrase`${spell(name)} needs ${spell('local')}`)
  if (has('retryFailed') && !has('outputDir'))
    throw usageError(phrase`${spell('retryFailed')} needs the ${spell('outputDir')} of the earlier run`)
  if (has('refereeBudget') && options.referee === false)
    throw usageError(phrase`${spell('refereeBudget')} needs a referee`)
  return entries.some(([name]) => name === 'assurance') ? { ...options, isAssuranceFixed: true } : options
}

function parseValue(name: string, value: unknown): unknown {
  const schema = SCHEMAS.get(name)
  if (schema === undefined) {
    const similar = SCHEMAS.keys().find((known) => isMisspelling(name, known))
    const hint = similar === undefined ? '' : phrase`. Did you mean ${spell(similar)}?`
    throw usageError(phrase`there is no option ${escapeTerminalText(name)}${hint}`)
  }
  const parsed = schema.safeParse(value)
  if (parsed.success) return parsed.data
  // Environment variables may hold secrets.
  const received =
    name === 'env'
      ? ''
      : `, received ${inspect(value, { maxArrayLength: 5, maxStringLength: 80, breakLength: Infinity })}`
  throw usageError(
    phrase`${spell(name)}: expected ${schema.description ?? ''}${received}`,
    name in OPTION_RANGES ? 'limit' : undefined,
  )
}

function spell(name: string): Phrase {
  return option(name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`))
}
