/** Converts the API's options to those of `askee run`. Node checks no types, so any value may arrive. */
import type { Phrase } from '@askee/client'
import { AskeeError } from '@askee/core'
import { type ParsedRunOptions, parseRunOptions } from '@askee/jobs'
import { z } from 'zod'
import type * as api from '../../bin/api.js'
import { usageError } from '../exit.ts'

const word = z
  .union(
    [z.string().regex(/^[^\0]*$/), z.number(), z.literal([Infinity, -Infinity]), z.bigint(), z.boolean()],
    'expected text or a number',
  )
  .transform(String)
const callSchema = z.strictObject({ signal: z.instanceof(AbortSignal).optional() })
const connectSchema = callSchema.extend({ data: z.string().optional(), control: z.string().optional() })
// A native run would install signal handlers in the caller's process.
const commandOnly = z.never('only the command has this option').optional()
const jobSchema = z.looseObject({
  ...callSchema.shape,
  args: z.array(word).default([]),
  cwd: z.string().min(1).optional(),
  sweep: z.record(z.string(), z.array(word)).default({}),
  timeMs: z.number().transform(Math.ceil).optional(),
  time: z.never('the option is called timeMs').optional(),
  compare: commandOnly,
  compareWith: commandOnly,
  compareTime: commandOnly,
})

interface ParsedJob extends api.CallOptions {
  readonly args: readonly string[]
  readonly options: ParsedRunOptions
}

export function parseCallOptions(given: unknown): api.CallOptions {
  return parse(callSchema, given)
}

export function parseConnectOptions(given: unknown): api.ConnectOptions {
  return parse(connectSchema, given)
}

/** @throws AskeeError `cli/usage` */
export function parseJob(program: unknown, given: unknown, hasAgent: boolean): ParsedJob {
  if (typeof program !== 'string' || program === '') throw usageError('expected the path of a program')
  const { args, signal, cwd: _, sweep, timeMs, local = !hasAgent, ...others } = parse(jobSchema, given)
  if (!hasAgent && local !== true) throw usageError('runLocally has no option local')
  const sweeps = Object.entries(sweep).map(([name, values]) => ({ name, values }))
  const all = others.all ?? (local === true && others.task === undefined)
  try {
    return { args, signal, options: parseRunOptions({ ...others, local, all, sweep: sweeps, time: timeMs }) }
  } catch (error) {
    throw withApiNames(error)
  }
}

function parse<T>(schema: z.ZodType<T>, given: unknown): T {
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
