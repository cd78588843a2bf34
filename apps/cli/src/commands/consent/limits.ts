import type { ConsentView, VolunteerChoices } from '@askee/client'
import {
  CONSENT_LIMIT_DEFINITIONS,
  type ConsentLimitValues,
  DATA_CATEGORIES,
  type DataCategory,
  LIMIT_NAMES,
  type LimitName,
  MAX_RENEWALS,
  mapLimits,
  TASK_KINDS,
  type TaskKind,
} from '@askee/consent/terms'
import { type Command, Option } from 'commander'
import {
  createCommaListParser,
  createDecimalParser,
  createIntegerParser,
  createSchemaNumberParser,
} from '../options.ts'

/** The parsed options for a consent's terms. The numeric limits are not listed here, because `LIMITS` defines them. */
export interface ConsentTermOptions {
  kinds?: TaskKind[]
  hours?: number
  about?: DataCategory[]
  renewals?: number
}

/** Returns the command-line option for a limit, or null if the limit has none. */
function optionOf(name: LimitName): Option | null {
  const { option, unit, what, schema } = CONSENT_LIMIT_DEFINITIONS[name]
  return option === null
    ? null
    : new Option(`--${option} <${unit}>`, what).argParser(createSchemaNumberParser(schema))
}

/** Adds the options that limit what a consent allows; none has a default. */
export function addConsentTermOptions(command: Command): Command {
  command
    .option('--kinds <list>', `kinds of work: ${TASK_KINDS.join(', ')}`, createCommaListParser(TASK_KINDS))
    .option(
      '--hours <hours>',
      'how long the consent lasts, counted from the grant',
      createDecimalParser(0.01, 8784),
    )
  for (const name of LIMIT_NAMES) {
    const option = optionOf(name)
    if (option !== null) command.addOption(option)
  }
  return command
    .option(
      '--about <list>',
      `what the work is about: ${DATA_CATEGORIES.join(', ')}`,
      createCommaListParser(DATA_CATEGORIES),
    )
    .option('--renewals <count>', 'how often it may be renewed', createIntegerParser(0, MAX_RENEWALS))
}

/** Returns the limits that the user set on the command line. */
export function limitsFromOptions(options: ConsentTermOptions): Partial<ConsentLimitValues> {
  const values = options as Record<string, number | undefined>
  const all = mapLimits((name) => values[optionOf(name)?.attributeName() ?? ''])
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined))
}

/** Returns all terms that the user set on the command line, including the limits. */
export function consentChoicesFromOptions(options: ConsentTermOptions): VolunteerChoices {
  const { kinds, about, renewals, hours } = options
  const all = {
    kinds: kinds && [...new Set(kinds)],
    data: about && [...new Set(about)],
    maxRenewals: renewals,
    lifetimeMs: hours === undefined ? undefined : Math.round(hours * 3_600_000),
  }
  const named = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined))
  return { ...limitsFromOptions(options), ...named }
}

/** Returns a warning for each chosen limit that exceeds the manifest's limit, because a volunteer can only lower limits. */
export function excessLimitWarnings(choices: VolunteerChoices, offered: ConsentView['limits']): string[] {
  return LIMIT_NAMES.flatMap((name) => {
    const { option, unit } = CONSENT_LIMIT_DEFINITIONS[name]
    const [chosen, maximum] = [choices[name], offered[name]]
    return option === null || chosen === undefined || chosen <= maximum
      ? []
      : [`--${option} ${chosen} is more than the manifest asks for; it stays at ${maximum} ${unit}`]
  })
}
