/** Judges what Askee has delivered and reported, given what the generator knows about each run. */
import { posix } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { isWithin } from './files.ts'
import type { Part } from './parts.ts'
import { pairWithStates, type Run, type Scenario } from './scenario.ts'
import { VARIABLE } from './surroundings.ts'

/** How one call ended. */
export interface Outcome {
  /** The `repr` of each part's value. */
  readonly parts?: readonly string[]
  readonly error?: string
  /** The content of the files that it created. An executor does not deliver them. */
  readonly files?: Readonly<Record<string, string>>
}

/** What the user saw in one run. */
export interface Observation {
  /** In seconds since 1970. */
  readonly startedAt: number
  readonly endedAt: number
  readonly native: readonly Outcome[]
  readonly delivered: readonly Outcome[]
  readonly refusal?: string
  readonly warnings: readonly string[]
  /** Other messages, such as which packages are sent. */
  readonly notices: readonly string[]
  readonly id?: string
  readonly confidence?: { readonly results: number; readonly refereed: number; readonly summary: string }
}

export interface Violation {
  readonly rule: string
  readonly detail: string
}

/** Something that can make a task differ from the native call. */
interface Cause {
  readonly description: string
  isNamedBy(message: string): boolean
  /** Matches a closing line that only counts the tasks with such a cause. */
  readonly tally?: RegExp
}

/** Finds the path in "looked for 'a.csv'", in "listed data, but data/b.csv", and in Python's own error. */
const LACKING_PATH = /(?:looked for (?:the folder )?|, but |No such file or directory: )'?([^'\s,]+)/g
const INTRUDING_PATH = /\bfrom '?([^'\s,]*[^'\s,.])/g
const CLOCK_TOLERANCE_SECONDS = 0.05

export function judgeRun(scenario: Scenario, run: Run, seen: Observation): Violation[] {
  const causes = [
    ...listCodeCauses(scenario, run),
    ...run.items.flatMap((item) => listItemCauses(scenario, run, item)),
  ]
  const alarms = [...seen.warnings, ...(seen.refusal === undefined ? [] : [seen.refusal])]
  const unfounded = alarms
    .filter((alarm) => !causes.some((cause) => cause.isNamedBy(alarm) || cause.tally?.test(alarm)))
    .map((detail) => ({ rule: causes.length ? 'an alarm names no true cause' : 'a false alarm', detail }))
  if (seen.refusal !== undefined) {
    const leaked = seen.delivered.filter(({ error }) => error === undefined)
    return [
      ...unfounded,
      ...leaked.map((one) => ({ rule: 'a value beside a refusal', detail: JSON.stringify(one) })),
    ]
  }
  if (seen.delivered.length !== run.items.length)
    return [
      { rule: 'results are missing', detail: `${seen.delivered.length} of ${run.items.length} arrived` },
    ]
  return [
    ...unfounded,
    ...run.items.flatMap((_, position) => judgeItem(scenario, run, seen, position)),
    ...judgeCreatedFiles(scenario, seen),
    ...judgeConfidence(scenario, run, seen),
  ]
}

/**
 * Checks that each id gives the values of the last run that had it, and that this run has kept all items of the earlier ones.
 *
 * @param stored what each id gives after all runs
 */
export function judgeJobs(
  { runs }: Scenario,
  observations: readonly Observation[],
  stored: ReadonlyMap<string, readonly Outcome[]>,
): Violation[] {
  return observations.flatMap(({ id, delivered }, at) => {
    if (id === undefined) return []
    const last = observations.findLastIndex((other) => other.id === id)
    const succeeded = runs[at]?.items.filter((_, position) => delivered[position]?.error === undefined) ?? []
    const lost = succeeded.filter((item) => !runs[last]?.items.includes(item))
    if (lost.length > 0)
      return [{ rule: 'a job lost items', detail: `run ${last} took the job of run ${at}, without ${lost}` }]
    const [given, expected] = [stored.get(id), delivered].map((outcomes) =>
      outcomes?.map(({ parts }) => parts),
    )
    if (last !== at || isDeepStrictEqual(given, expected)) return []
    return [{ rule: 'an id gives other values', detail: `for run ${at}: ${JSON.stringify(stored.get(id))}` }]
  })
}

/** Checks that an unseeded number repeats only where a new process continues an item of an earlier one. */
export function judgeUnseeded({ parts, runs }: Scenario, observations: readonly Observation[]): Violation[] {
  const draws = runs.flatMap(({ items, options }, at) => {
    const process = runs.findLastIndex(({ isNewProcess }, first) => first <= at && isNewProcess)
    return (observations[at] as Observation).delivered.flatMap((outcome, position) =>
      (outcome.parts ?? [])
        .filter((value, index) => parts[index]?.kind === 'unseeded' && value !== 'None')
        .map((value) => ({ value, run: at, process, item: items[position], isResumed: options.isResumed })),
    )
  })
  return draws.flatMap((draw, at) => {
    const isContinued = (earlier: typeof draw) =>
      draw.isResumed && earlier.process < draw.process && earlier.item === draw.item
    const twin = draws.slice(0, at).find((earlier) => earlier.value === draw.value && !isContinued(earlier))
    return twin ? [{ rule: 'an unseeded number repeats', detail: JSON.stringify([twin, draw]) }] : []
  })
}

function judgeItem(scenario: Scenario, run: Run, seen: Observation, position: number): Violation[] {
  const item = run.items[position] as number
  const delivered = seen.delivered[position] as Outcome
  const native = seen.native[position] as Outcome
  const differences = listDifferences(scenario.parts, delivered, native, listDates(scenario, seen))
  if (differences.length === 0) return []

  const detail = `item ${item} gives ${JSON.stringify(delivered)}, but natively ${JSON.stringify(native)}`
  const { error } = delivered
  if (error === undefined) {
    const kinds = [...new Set(differences.map((part) => part?.kind ?? 'failure'))].join(', ')
    return [{ rule: `a wrong value (${kinds})`, detail }]
  }
  const causes = [...listCodeCauses(scenario, run), ...listItemCauses(scenario, run, item)]
  const messages = [...seen.warnings, ...seen.notices, error]
  if (causes.some((cause) => messages.some(cause.isNamedBy))) return []
  const known = [...new Set(causes.map(({ description }) => description))].join(', ') || 'none'
  return [{ rule: 'a failure without its cause', detail: `${detail}. Causes: ${known}` }]
}

/** Returns the range of the dates that a task may read. Each item starts a second after the last. */
function listDates({ form, runs }: Scenario, { startedAt, endedAt }: Observation): [number, number] {
  const itemCount = runs.reduce((sum, { items }) => sum + items.length, 0)
  // A script's task keeps the date of the run that first sent it, which came after this process began.
  return [form === 'script' ? performance.timeOrigin / 1000 : startedAt, endedAt + itemCount]
}

/** Returns the parts whose values differ. Undefined stands for a failure on one side, or for different failures. */
function listDifferences(
  parts: readonly Part[],
  delivered: Outcome,
  native: Outcome,
  [earliest, latest]: readonly [number, number],
): (Part | undefined)[] {
  if (delivered.parts === undefined || native.parts === undefined) {
    const [ours, theirs] = [delivered, native].map(({ error }) => /\w+Error\b/.exec(error ?? '')?.[0])
    return ours !== undefined && ours === theirs ? [] : [undefined]
  }
  const isPresent = (seconds: number) =>
    seconds > earliest - CLOCK_TOLERANCE_SECONDS && seconds < latest + CLOCK_TOLERANCE_SECONDS
  return parts.filter((part, at) => {
    const value = delivered.parts?.[at]
    if (part.kind === 'clock' && isPresent(Number(value))) return false
    if (part.kind === 'unseeded' && value !== 'None') return value === native.parts?.[at]
    const hasOtherFiles = delivered.files !== undefined && !isDeepStrictEqual(delivered.files, native.files)
    const [ours, theirs] = [value, native.parts?.[at]].map((text = '') => comparable(part, text))
    return ours !== theirs || (part.kind === 'created file' && hasOtherFiles)
  })
}

/** The manual says that a library's named tuple or dataclass comes back without its class, but with the same fields. */
function comparable({ home, returnsObject, isEnum }: Part, repr: string): string {
  if (home !== 'labkit' || !returnsObject || isEnum) return repr
  return [...repr.matchAll(/\b([xyz])(?:=|': )(\d+)/g)].map(([, field, value]) => `${field}=${value}`).join()
}

/** Returns the reasons why the text of the code may not describe what the process has loaded. */
function listCodeCauses({ parts }: Scenario, run: Run): Cause[] {
  return pairWithStates(parts, run).flatMap(([{ home, className }, { onDisk, loaded, ofGiven }]) => {
    const causes: Cause[] = []
    if (loaded !== onDisk)
      causes.push({
        description: `the edit of ${home}`,
        isNamedBy: (message) => message.includes(home) && /changed|edited|reload/.test(message),
      })
    if (home !== 'script' && className && loaded !== ofGiven)
      causes.push({
        description: `an object from before the reload of ${home}`,
        isNamedBy: (message) =>
          [home, className].some((name) => message.includes(name)) && /objects again/.test(message),
      })
    return causes
  })
}

function listItemCauses({ form, parts }: Scenario, run: Run, item: number): Cause[] {
  const called = parts.filter(({ isConditional }) => !isConditional || item % 2 === 1)
  const explain =
    (pattern: RegExp) =>
    (path: string): Cause => ({
      description: path,
      isNamedBy: (message) => namesPath(message, pattern, path, run),
      tally: /results may be wrong, because/,
    })
  const causes = called.flatMap((part) => [
    ...(part.lacking?.(run) ?? []).map(explain(LACKING_PATH)),
    ...(part.intruding?.(run, form === 'script') ?? []).map(explain(INTRUDING_PATH)),
  ])
  const lacksVariable = run.variable !== undefined && !(form === 'script' && run.isVariableSent)
  if (lacksVariable && called.some(({ kind }) => kind === 'variable'))
    causes.push({ description: VARIABLE, isNamedBy: (message) => message.includes(VARIABLE) })
  if (called.some(({ kind }) => kind === 'variables'))
    causes.push({ description: 'os.environ', isNamedBy: (message) => message.includes('copied os.environ') })
  for (const { home, returnsObject, isEnum, className = '' } of called) {
    // Nor can a member of a library's enum come back from a function.
    if (form !== 'script' && home === 'labkit' && returnsObject && isEnum)
      causes.push({
        description: className,
        isNamedBy: (text) => text.includes(className) && text.includes('not data'),
      })
  }
  return causes
}

/** Whether a message has the path, or a subfolder that holds it, where the pattern expects one. */
function namesPath(message: string, pattern: RegExp, path: string, { projectName }: Run): boolean {
  return [...message.matchAll(pattern)].some(([, text = '']) => {
    const [, belowRoot] = /\/seed-\d+\/(.*)/.exec(text) ?? []
    const named = belowRoot === undefined ? text : posix.relative(`/${projectName}`, `/${belowRoot}`) || '.'
    return named === '.' ? path === '.' : isWithin(path, named)
  })
}

/** `askee run` saves created files. A function's user, who gets plain values, is told about them once. */
function judgeCreatedFiles({ form }: Scenario, { native, delivered, notices }: Observation): Violation[] {
  if (form === 'script') return []
  const mentions = notices.filter((notice) => /created files/.test(notice)).length
  const creates = (outcome: Outcome | undefined) => Object.keys(outcome?.files ?? {}).length > 0
  const minimum = Number(delivered.some(({ error }, at) => error === undefined && creates(native[at])))
  // A call that fails on either side may or may not have created its files before.
  const maximum = Number(
    minimum > 0 || delivered.some(({ error }) => error !== undefined) || native.some(creates),
  )
  if (mentions >= minimum && mentions <= maximum) return []
  return [{ rule: 'created files are not mentioned once', detail: `${mentions} mentions` }]
}

function judgeConfidence(
  { hasSingleItemTasks }: Scenario,
  { items }: Run,
  { confidence }: Observation,
): Violation[] {
  if (!confidence) return []
  const { results, refereed, summary } = confidence
  // The figures count tasks, and the summary gives the number of items if that is larger.
  const covered = Number(/together have (\d+) items/.exec(summary)?.[1] ?? results)
  const isCountRight = hasSingleItemTasks ? results === items.length : results >= 1 && results <= items.length
  const isOverstated = summary.includes('no wrong result can remain') && refereed < results
  if (isCountRight && covered === items.length && !isOverstated) return []
  return [{ rule: 'confidence covers other results', detail: `for ${items.length} items: ${summary}` }]
}
