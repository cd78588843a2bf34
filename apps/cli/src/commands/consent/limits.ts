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
  return withoutUndefined(mapLimits((name) => values[optionOf(name)?.attributeName() ?? '']))
}

function withoutUndefined(values: object): object {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined))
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
  return { ...limitsFromOptions(options), ...withoutUndefined(all) }
}

/** Names the terms that are lower than the invitation asks because of an earlier choice, as the options that change them. */
export function describeEarlierChoices(lowered: VolunteerChoices, picked: VolunteerChoices): string[] {
  const { lifetimeMs } = lowered
  const values = { ...lowered, lifetimeMs: lifetimeMs && Number((lifetimeMs / 3_600_000).toFixed(2)) }
  const options = {
    ...mapLimits((name) => CONSENT_LIMIT_DEFINITIONS[name].option),
    kinds: 'kinds',
    data: 'about',
    lifetimeMs: 'hours',
    maxRenewals: 'renewals',
  }
  const kept = (Object.keys(options) as (keyof typeof options)[]).flatMap((name) =>
    options[name] === null || values[name] === undefined || name in picked
      ? []
      : `--${options[name]} ${values[name]}`,
  )
  return kept.length === 0
    ? []
    : [`Less than the project asks, as you last chose: ${kept.join(' ')}. Other values change that.`]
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

/** A storage limit below this gets a warning: hardly any program fits on disk together with its input and its result. */
const MIN_STORAGE_GB = 0.001
/** A memory limit below this gets a warning: the stack and static data of many compiled programs do not fit. */
const MIN_MEMORY_MB = 16
const MIN_TASK_HOURS = 1 / 3600

/** Returns warnings about terms that allow little or no work, or that protect less than the user may expect. */
export function restrictiveTermsWarnings(terms: VolunteerChoices): readonly string[] {
  const { storageGbMax, bandwidthMbpsMax, ramMbMax, maxDurationHours, minReputation = 0, data } = terms
  const notes: string[] = []
  if (storageGbMax !== undefined && storageGbMax < MIN_STORAGE_GB) {
    const what =
      storageGbMax === 0
        ? 'No storage is allowed: nothing can run under these terms.'
        : `${storageGbMax} GB of storage is less than most programs and their results need: perhaps nothing can run under these terms.`
    notes.push(`${what} Set it with --storage-gb; 0.1 is enough for small work.`)
  }
  if (bandwidthMbpsMax === 0) {
    notes.push(
      'No network traffic is allowed: nothing can be fetched, so nothing can run under these terms. Set it with --bandwidth-mbps.',
    )
  }
  if (ramMbMax !== undefined && ramMbMax < MIN_MEMORY_MB) {
    notes.push(
      `${ramMbMax} MiB of memory is less than most programs need. --ram-mb counts MiB: 2 GiB is 2048.`,
    )
  }
  if (maxDurationHours !== undefined && maxDurationHours < MIN_TASK_HOURS) {
    notes.push(
      'A task may run for less than a second, which is too short for most. Set it with --task-hours.',
    )
  }
  if (minReputation > 0) {
    notes.push(
      'These terms require a reputation that the project earns only by computing for you: until then nothing runs. Ask for an invitation without it.',
    )
  }
  if (data !== undefined && !(data.includes('task') && data.includes('machine'))) {
    notes.push(
      "Whatever --about lists, the project receives the results and learns this computer's engine, slots and memory.",
    )
  }
  return notes
}
