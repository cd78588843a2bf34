import { join } from 'node:path'
import type { AssuranceMode, EnginePolicy } from '@askee/requester'
import type { ExecutorPolicy } from '@askee/sandbox'
import { Command, InvalidArgumentError, Option } from 'commander'
import envPaths from 'env-paths'
import type { ZodNumber } from 'zod'

/** The data directory that is used without `--data`. */
export function defaultDataDirectory(): string {
  const { XDG_DATA_HOME } = process.env
  // env-paths ignores a value such as `~/data`, which Askee expands.
  if (process.platform === 'linux' && XDG_DATA_HOME) return join(XDG_DATA_HOME, 'askee')
  return envPaths('askee', { suffix: '' }).data
}

export const JSON_OPTION = ['--json', 'print one JSON value and nothing else on standard output'] as const

export function createCommandGroup(name: string, description: string, commands: readonly Command[]): Command {
  const group = new Command(name).description(description)
  for (const command of commands) group.addCommand(command)
  return group
}

/** An argument parser for an integer from `min` to `max`. */
export function createIntegerParser(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text)
    if (/^\d+$/.test(text) && value >= min && value <= max) return value
    throw new InvalidArgumentError(`expected a whole number from ${min} to ${max}`)
  }
}

/** An argument parser for a decimal number from `min` to `max`. */
export function createDecimalParser(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text)
    if (text.trim() !== '' && value >= min && value <= max) return value
    throw new InvalidArgumentError(`expected a number from ${min} to ${max}`)
  }
}

/** An argument parser for a number that satisfies `schema`. */
export function createSchemaNumberParser(schema: ZodNumber): (text: string) => number {
  return (text) => {
    const value = text.trim() === '' ? Number.NaN : Number(text)
    if (schema.safeParse(value).success) return value
    const [min, max] = [schema.minValue ?? 0, schema.maxValue ?? 0]
    const from = schema.safeParse(min).success ? `from ${min} to ${max}` : `above ${min}, ${max} at most`
    throw new InvalidArgumentError(`expected a ${schema.format === 'safeint' ? 'whole ' : ''}number ${from}`)
  }
}

/** An argument parser for a comma-separated list of `allowed` values. Repeated options accumulate. */
export function createCommaListParser<T extends string>(
  allowed: readonly T[],
): (text: string, previous?: readonly T[]) => T[] {
  const parseItem = (item: string): T => {
    const found = allowed.find((one) => one === item)
    if (found !== undefined) return found
    throw new InvalidArgumentError(`"${item}" is not one of: ${allowed.join(', ')}`)
  }
  return (text, previous = []) => [...previous, ...text.split(',').map((item) => parseItem(item.trim()))]
}

/** An argument parser for a repeatable multiaddr option. Its error message shows `example`. */
export function createMultiaddrParser(
  example: string,
): (text: string, previous?: readonly string[]) => string[] {
  return (text, previous = []) => {
    if (!/^\/(ip4\/[\d.]+|ip6\/[\da-f:.]+|dns[46]?\/[^/]+|dnsaddr\/[^/]+|p2p\/\w+)(\/|$)/i.test(text)) {
      throw new InvalidArgumentError(`expected an address like ${example}`)
    }
    return [...previous, text]
  }
}

/** An argument parser that collects the values of a repeated option. */
export function collectOptionValues(text: string, previous: readonly string[] = []): string[] {
  return [...previous, text]
}

/** `--f`: how many conspiring liars a campaign tolerates for each task. */
export function createFaultToleranceOption(): Option {
  return new Option('--f <count>', 'wrong answers tolerated per task').argParser(createIntegerParser(0, 10))
}

export function createEnginesOption(): Option {
  return new Option(
    '--engines <policy>',
    'diverse: every result must come from computers with at least two engines (askee help reference/protocol/verification#engine-diversity)',
  )
    .choices(['any', 'diverse'] satisfies EnginePolicy[])
    .default('any')
}

export function createAssuranceOption(byDefault: AssuranceMode = 'strict'): Option {
  return new Option(
    '--assurance <kind>',
    'strict: 2f+1 volunteers compute each task; audited: f+1, with random audits; adaptive: f+1, or one that has proved right so far (askee help researchers/trust)',
  )
    .choices(['strict', 'audited', 'adaptive'] satisfies AssuranceMode[])
    .default(byDefault)
}

/** The values of {@link addRefereeOptions}. */
export interface RefereeOptions {
  readonly referee?: boolean
  /** The value of `--referee-budget`, in percent. */
  readonly refereeBudget?: number
}

export function addRefereeOptions(command: Command): Command {
  const percent = createDecimalParser(0, 100)
  const budget = new Option(
    '--referee-budget <percent>',
    'share of the computations that your computer may do itself, to settle disagreements and audit results; checks that no volunteer can do may exceed it (default: 3)',
  )
  return command
    .addOption(budget.argParser((text) => percent(text.replace(/%$/, ''))).conflicts('referee'))
    .option('--no-referee', 'let the majority decide between different answers, and audit nothing')
}

export function createExecutorOption(): Option {
  return new Option(
    '--executor <kind>',
    'what runs tasks: native (wasmtime, contained), v8 (contained), portable (V8 in a bare process), or the best of these',
  )
    .choices(['best', 'native', 'v8', 'portable'] satisfies ExecutorPolicy[])
    .default('best')
}

export function createNetworkKindOption(): Option {
  return new Option(
    '--network <kind>',
    'local: accept private addresses from any peer; those of an invitation need no option',
  )
    .choices(['local', 'public'])
    .default('public')
}
