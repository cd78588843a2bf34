/** Converts the API's options to those of `askee run`. Node checks no types, so any value may arrive. */
import type { Phrase } from '@askee/client'
import { AskeeError } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { SECOND } from '@askee/core/units'
import {
  isMisspelling,
  type JobNotice,
  type ParsedRunOptions,
  parseRunOptions,
  RUN_OPTION_NAMES,
  warning,
} from '@askee/jobs'
import { z } from 'zod'
import type * as api from '../../bin/api.js'
import { usageError } from '../exit.ts'

const word = z
  .union(
    [
      z.string().regex(/^[^\0]*$/),
      z.number(),
      z.nan(),
      z.literal([Infinity, -Infinity]),
      z.bigint(),
      z.boolean(),
    ],
    'expected text or a number',
  )
  .transform(String)
const roundedUp = z.number().transform(Math.ceil).optional()
const callSchema = z.object({ signal: z.instanceof(AbortSignal).optional() })
const connectSchema = callSchema.extend({ data: z.string().optional(), control: z.string().optional() })
const jobSchema = z.looseObject({
  ...callSchema.shape,
  args: z.array(word).default([]),
  cwd: z.string().min(1).optional(),
  sweep: z.record(z.string(), z.array(word)).default({}),
  timeMs: roundedUp,
  memoryMb: roundedUp,
})

const COMPARISONS = ['compare', 'compareWith', 'compareTime']
/** Names that are too far from `dryRun` and `local` to count as typos, but mean the same. */
const LIKE_DRY_RUN = ['dryRun', 'isDryRun', 'dry']
const LIKE_LOCAL = ['locally', 'isLocal', 'runLocal', 'runLocally', 'localOnly']
/** `time` is called `timeMs` here. A native run would install signal handlers in the caller's process. */
const COMMAND_ONLY = ['time', ...COMPARISONS]
const LOCAL_ONLY = ['all', 'task']
const JOB_OPTION_NAMES = [...Object.keys(jobSchema.shape), ...RUN_OPTION_NAMES].filter(
  (name) => !COMMAND_ONLY.includes(name),
)

interface ParsedJob extends api.CallOptions {
  readonly args: readonly string[]
  readonly options: ParsedRunOptions
  readonly warnings: readonly JobNotice[]
}

/** A method that is used as a callback may receive anything. */
export function parseCallOptions(given: unknown): api.CallOptions {
  return typeof given === 'object' && given !== null && !Array.isArray(given)
    ? parse(callSchema, selectOptions(given, Object.keys(callSchema.shape)).known)
    : {}
}

export function parseConnectOptions(given: unknown): api.ConnectOptions {
  const { known, ignored } = selectOptions(given, Object.keys(connectSchema.shape))
  const options = parse(connectSchema, known)
  if (ignored.length > 0 && !options.data && !options.control)
    process.emitWarning(`askee: connect ignores ${ignored.join(', ')}, and uses the default agent`)
  return options
}

/** @throws AskeeError `cli/usage` */
export function parseJob(program: unknown, given: unknown, hasAgent: boolean): ParsedJob {
  if (typeof program !== 'string' || program === '') throw usageError('expected the path of a program')
  const fields = parse(z.looseObject({}), given)
  const { local: isLocal = !hasAgent } = fields
  for (const [field, value] of Object.entries(fields)) assertIgnorable(field, value, Boolean(isLocal))
  const names = JOB_OPTION_NAMES.filter((name) => isLocal || !LOCAL_ONLY.includes(name))
  const { known, ignored } = selectOptions(given, names)
  const { args, signal, cwd: _, sweep, timeMs, local = !hasAgent, ...others } = parse(jobSchema, known)
  if (!hasAgent && local !== true) throw usageError('runLocally has no option local')
  const sweeps = Object.entries(sweep).map(([name, values]) => ({ name, values }))
  const all = others.all ?? (local === true && others.task === undefined)
  const warnings = ignored.map((name) =>
    warning('unknown-option', `${name} is not an option of this job, and is ignored`),
  )
  if (timeMs !== undefined && timeMs < SECOND)
    warnings.push(warning('short-time', `timeMs allows each task only ${timeMs} milliseconds`))
  try {
    const options = parseRunOptions({ ...others, local, all, sweep: sweeps, time: timeMs })
    return { args, signal, options, warnings }
  } catch (error) {
    throw withApiNames(error)
  }
}

/**
 * Data that was sent to volunteers cannot be recalled, so a warning comes too late for some fields.
 * @throws AskeeError `cli/usage` for a field that is meant to hold the job back or to check it, and would have no effect
 */
function assertIgnorable(field: string, value: unknown, isLocal: boolean): void {
  if (field === 'task' && !isLocal && (value ?? false) !== false) throw usageError('task needs local')
  if (!value) return
  const isAmong = (names: string[]): boolean => names.some((name) => isMisspelling(field, name, 0))
  const name = escapeTerminalText(field)
  if (isAmong(LIKE_DRY_RUN) || resembles(field, 'dryRun')) throw usageError(`there is no option ${name}`)
  if (isLocal) return
  if (isAmong(LIKE_LOCAL)) throw usageError(`there is no option ${name}. Did you mean local?`)
  if (isAmong(COMPARISONS)) throw usageError(`${name}: only the command has this option`)
}

/**
 * Separates the options from fields of the caller's own. Null, as from a JSON file, counts as omitted.
 * @throws AskeeError `cli/usage` for a field that resembles an option which is not given
 */
function selectOptions(given: unknown, names: readonly string[]): { known: object; ignored: string[] } {
  const fields = Object.entries(parse(z.looseObject({}), given)).filter(
    ([, value]) => value !== undefined && value !== null,
  )
  // An option may be inherited, or be a getter of the caller's class.
  const known = Object.fromEntries(
    names.map((name) => [name, Reflect.get(given as object, name) ?? undefined]),
  )
  const ignored = fields.flatMap(([field]) => (names.includes(field) ? [] : escapeTerminalText(field)))
  for (const field of ignored) {
    const meant = names.find((name) => known[name] === undefined && resembles(field, name))
    if (meant !== undefined) throw usageError(`there is no option ${field}. Did you mean ${meant}?`)
  }
  return { known, ignored }
}

/** Short names are close to many words, as `cwd` is to `cmd`, and `signal` to `sigma`. */
function resembles(field: string, name: string): boolean {
  const maxTypos = name.length < 4 ? 0 : name.length < 9 ? 1 : 2
  return isMisspelling(field === 'time' ? 'timeMs' : field, name, maxTypos)
}

export function parse<T>(schema: z.ZodType<T>, given: unknown): T {
  const parsed = schema.safeParse(given)
  if (parsed.success) return parsed.data
  const [issue] = parsed.error.issues
  throw usageError(`${issue?.path.join('.') || 'options'}: ${issue?.message}`)
}

/** Spells the options in an error as the API does: `memoryMb` for `--memory-mb`. */
function withApiNames(error: unknown): unknown {
  const { phrase } = (error instanceof AskeeError ? error.details : {}) as { phrase?: Phrase }
  const nameOf = (flag: string): string =>
    flag === 'time' ? 'timeMs' : flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())
  return phrase
    ? usageError(phrase.map((part) => (typeof part === 'string' ? part : nameOf(part.option))).join(''))
    : error
}
