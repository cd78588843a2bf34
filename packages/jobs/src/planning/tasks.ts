import { existsSync, realpathSync, utimesSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { digestOf, systemClock } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import {
  type CampaignInput,
  createFileChangedError,
  type InputUploader,
  MAX_INLINE_INPUT_BYTES,
  MAX_INLINE_TOTAL_BYTES,
} from '../campaign/inputs.ts'
import { readExplicitLimits } from '../campaign/limits.ts'
import type { CampaignPlan } from '../campaign/send.ts'
import { usageError } from '../errors.ts'
import { type Emit, note, warning, withProgress } from '../events.ts'
import { hashSharedImage } from '../inputs/common-files.ts'
import { tryStat } from '../inputs/files.ts'
import type { RunOptions } from '../options.ts'
import { NARROW_INTEGERS_REASON, predatesWideIntegers, RUNTIME_GENERATION } from '../python/generation.ts'
import { migrateTaskKeys } from '../results/key-migration.ts'
import {
  assignResultNames,
  commonParentFolder,
  probeNameRules,
  type ResultNamingInput,
} from '../results/names.ts'
import { existingResultPaths, findConflictingUserPath, removeOutput } from '../results/outputs.ts'
import type { RunRecord, RunRecordEntry } from '../results/record.ts'
import { setAside } from '../results/set-aside.ts'
import type { JobDefinition } from './combinations.ts'
import { ConditionSource, type TaskConditions } from './conditions.ts'
import { createInputEncoder, identifyValues, type TaskCommandBuilder } from './invocation.ts'
import { createLargeInputFinder, type LargeInput } from './large-input.ts'

/** The result name that is used for a run without input files. */
const UNNAMED = 'output'
/** Each campaign uploads the shared files again, so a job with more of them is not split to start sooner. */
const MAX_RESENT_SHARED_BYTES = 256 * 1024 * 1024

/** What identifies a task whose input has not been read. */
const UNREAD = {
  sourceDigest: '',
  keyedDigest: '',
  key: '',
  isTaskOf: () => false,
  isVerifiedOtherwise: () => false,
}

type TaskPlan = Pick<CampaignPlan, 'task' | 'checker' | 'shared' | 'keyedShared'> & {
  readonly options: RunOptions
  readonly isPythonScript?: boolean | undefined
}

/** One task of a run. While its `digest` is empty, so are `sourceDigest` and `key`. */
export type PlannedTask = CampaignInput & {
  readonly job: JobDefinition
  readonly name: string
  /** The input's path, relative to the output folder. The next five fields are described in {@link RunRecordEntry}. */
  readonly source: string
  readonly sourceDigest: string
  readonly row?: string | undefined
  readonly insteadOf?: string | undefined
  readonly key: string
  readonly conditions: RunRecordEntry['conditions']
  /** Whether a record entry has the same program, arguments and input as this task, and at least its verification. */
  readonly isTaskOf: (entry: RunRecordEntry) => boolean
  /** Whether an entry differs from this task only in its verification options. */
  readonly isVerifiedOtherwise: (entry: RunRecordEntry) => boolean
  /** Whether this is a Python task, and an entry's result may be wrong because its integers had 32 bits. */
  readonly hasNarrowIntegers: (entry: RunRecordEntry) => boolean
}

/**
 * Builds the tasks of a run by reading each input and assigning its result name. Without earlier results to compare them with,
 * large inputs are not read until they are sent.
 */
export async function buildPlannedTasks(
  jobs: readonly JobDefinition[],
  invocation: TaskCommandBuilder,
  plan: TaskPlan,
  record: RunRecord,
  outputDir: string | undefined,
  emit: Emit,
): Promise<PlannedTask[]> {
  const encode = await createInputEncoder(plan.task.kind, invocation)
  const hash = createKeyHasher(plan)
  const image = plan.shared && (await hashSharedImage(plan.keyedShared ?? plan.shared, emit))
  const directory = outputDir && realpathSync(outputDir)
  const bySource = new Map(record.entries.values().map((entry) => [entry.source, entry]))
  const conditionSource = new ConditionSource(invocation, jobs.length, record.entries.values())
  /** @param chosen the conditions with which the input has been sent already */
  const identify = (job: JobDefinition, keyedDigest: string, fileOrder: string, chosen?: TaskConditions) => {
    const unordered = image === undefined ? keyedDigest : `${keyedDigest},${image}`
    const input = unordered + fileOrder
    const keys = keysOf(input, unordered, plan.options, hash)
    const work = digestOf(Buffer.from(plan.task.source + input)).slice(0, 16)
    const entry = directory ? bySource.get(relative(directory, namingPathOf(job, directory))) : undefined
    // Up to release 0.7.0, tasks had no conditions. Such a task is repeated without them, unless it has failed.
    const hasNone = entry !== undefined && !entry.conditions && !entry.failure && keys.isTaskOf(entry)
    const conditions = hasNone ? undefined : { ...(chosen ?? conditionSource.resume(entry, work)), work }
    return { ...keys, keyedDigest, conditions }
  }
  const findLarge = await createLargeInputFinder(plan.task.kind, invocation)
  const mayDefer = record.entries.size === 0 && (plan.shared?.size ?? 0) <= MAX_RESENT_SHARED_BYTES
  const planLarge = (job: JobDefinition, large: LargeInput) => {
    const read = (chosen?: TaskConditions) => {
      const { sourceDigest, keyedDigest } = large.identify()
      return { sourceDigest, ...identify(job, keyedDigest, large.fileOrder, chosen) }
    }
    const identity = mayDefer ? { ...UNREAD, conditions: { ...conditionSource.create(), work: '' } } : read()
    const { conditions } = identity
    return {
      job,
      length: large.measure(conditions),
      digest: mayDefer ? '' : large.digest(conditions),
      ...identity,
      async upload(send: InputUploader): Promise<void> {
        this.digest = await large.upload(send, conditions, this.digest)
        if (mayDefer) Object.assign(this, read(conditions))
      },
    }
  }
  let cachedBytes = 0
  const tasks = await withProgress(emit, async (progress) =>
    jobs.map((job, i) => {
      progress({ step: 'read-inputs', done: i, total: jobs.length })
      const large = findLarge(job)
      if (large !== undefined) return planLarge(job, large)
      const source = job.input.read()
      const input = encode(job, source)
      const identity = identify(job, digestOf(input.encode()), input.fileOrder)
      const bytes = input.encode(identity.conditions)
      const [digest, length] = [digestOf(bytes), bytes.byteLength]
      const readAgain = async function* (): AsyncGenerator<Uint8Array> {
        const again = encode(job, job.input.read()).encode(identity.conditions)
        if (digestOf(again) !== digest)
          throw createFileChangedError(job.input.path ?? `a file of the task ${job.label}`)
        yield again
      }
      if (length <= MAX_INLINE_INPUT_BYTES) cachedBytes += length
      const content =
        length <= MAX_INLINE_INPUT_BYTES && cachedBytes <= MAX_INLINE_TOTAL_BYTES ? bytes : readAgain
      const isPlain = job.label === '' && job.input.isFolder !== true
      const sourceDigest = isPlain ? digestOf(source) : identity.keyedDigest
      return { job, sourceDigest, digest, length, content, ...identity }
    }),
  )
  migrateTaskKeys(record, tasks, { options: plan.options, invocation, encode, image, hash })
  const hasNarrowIntegers = (entry: RunRecordEntry): boolean =>
    plan.isPythonScript === true && predatesWideIntegers(entry)
  if (outputDir === undefined || directory === undefined) {
    const names = nameWithoutFolder(jobs)
    return tasks.map((task, i) => ({ ...task, hasNarrowIntegers, source: '', name: names[i] ?? '' }))
  }
  const rowOf = (job: JobDefinition): ResultNamingInput['row'] => {
    if (plan.options.params === undefined) return undefined
    const input = job.input.path
    const identity = [input && relative(directory, input), invocation.parameters, identifyValues(job)]
    return { input, id: digestOf(Buffer.from(JSON.stringify(identity))) }
  }
  const unnamed = tasks.map((task) => ({
    ...task,
    path: namingPathOf(task.job, directory),
    row: rowOf(task.job),
  }))
  const names = assignResultNames(unnamed, directory, record.entries, probeNameRules(directory))
  const renamed = names.filter(({ insteadOf }) => insteadOf !== undefined)
  for (const { name, insteadOf, owner } of renamed.slice(0, 10)) {
    const whose = owner === undefined ? ', or the disk refuses that name' : `, ${escapeTerminalText(owner)}`
    emit(
      warning(
        'renamed-result',
        `${escapeTerminalText(join(outputDir, `${insteadOf}.out`))} belongs to another input${whose}; this result is ${escapeTerminalText(join(outputDir, `${name}.out`))}`,
      ),
    )
  }
  if (renamed.length > 10)
    emit(note('renamed-result', `… and ${renamed.length - 10} more results with another name`))
  return tasks.map((task, i) => ({
    ...task,
    hasNarrowIntegers,
    name: names[i]?.name ?? '',
    row: unnamed[i]?.row?.id,
    insteadOf: names[i]?.insteadOf,
    source: relative(directory, unnamed[i]?.path ?? ''),
  }))
}

/** Returns the path that a result is named after: the input's path, if any, followed by the parameter values. */
function namingPathOf({ input, label }: JobDefinition, directory: string): string {
  if (input.path === null) return join(directory, label || UNNAMED)
  return label === '' ? input.path : `${input.path},${label}`
}

type TaskKeys = Pick<PlannedTask, 'key' | 'isTaskOf' | 'isVerifiedOtherwise'>
type Verification = NonNullable<RunRecordEntry['verification']>

/** Computes a task's key, the digest that decides whether an existing result can be reused. */
type KeyHasher = (verification: Verification, input: string) => string

/** Limits are not part of a key, so raising a limit to retry failed tasks does not recompute the successful ones. */
function createKeyHasher({ task, checker, options }: TaskPlan): KeyHasher {
  const checks = [checker && digestOf(checker), options.prove].filter((part) => part !== undefined)
  return ({ f, engines, assurance }, input) =>
    digestOf(
      Buffer.from(
        [task.source, input, f, engines, assurance === 'audited' ? 'strict' : assurance, ...checks].join(),
      ),
    )
}

/** @param unordered the input without the order of its files, which a task without conditions has not seen */
function keysOf(input: string, unordered: string, options: RunOptions, hash: KeyHasher): TaskKeys {
  const key = hash(options, input)
  const hasKey = (entry: RunRecordEntry, verification: Verification): boolean =>
    entry.key === (verification === options ? key : hash(verification, input)) ||
    (entry.conditions === undefined && entry.key === hash(verification, unordered))
  // `audited` and `strict` share a key, so only the recorded options show a change to `strict`.
  const isVerifiedOtherwise = (entry: RunRecordEntry): boolean =>
    entry.verification !== undefined &&
    (hasKey(entry, options)
      ? options.assurance === 'strict' && entry.verification.assurance !== 'strict'
      : hasKey(entry, entry.verification))
  const isTaskOf = (entry: RunRecordEntry): boolean =>
    isVerifiedOtherwise(entry) ? satisfiesVerification(entry, options) : hasKey(entry, options)
  return { key, isTaskOf, isVerifiedOtherwise }
}

/** Whether the entry's result was, or will be, verified at least as well as these options require. */
function satisfiesVerification(
  { verification, own, tolerates }: RunRecordEntry,
  wanted: Verification,
): boolean {
  if (verification === undefined || (wanted.engines === 'diverse' && verification.engines !== 'diverse'))
    return false
  if (wanted.assurance === 'strict' && verification.assurance !== 'strict') {
    // An own machine may have decided the task, alone or with one auditor.
    if (own) return wanted.f === 0
    if (wanted.f > 1 && tolerates !== undefined) return tolerates >= wanted.f
  }
  const promised =
    verification.assurance === 'adaptive' && wanted.assurance !== 'adaptive' ? 0 : verification.f
  return Math.max(promised, tolerates ?? 0) >= wanted.f
}

/** Whether an unfinished or failed task must be resubmitted because the user has changed its limits. */
export function haveLimitsChanged(
  { limits: sent, failure }: RunRecordEntry,
  { limits, options }: CampaignPlan,
): boolean {
  const { memoryBytes, timeMs } = readExplicitLimits(options)
  // An entry without limits had far less fuel and output than today's defaults.
  // Of the limits, only memory can cause an exit code.
  if (sent === undefined)
    return typeof failure === 'string' && (!failure.startsWith('exit code') || memoryBytes !== undefined)
  const given = { fuel: options.fuel, outputBytes: options.outputKb, memoryBytes, wallTime: timeMs }
  return (Object.keys(given) as (keyof typeof given)[]).some((name) => {
    if (Number(limits[name]) === sent[name]) return false
    // A default that changed, with a new invitation for example, restarts no running task.
    return given[name] !== undefined || (failure !== undefined && limits[name] > sent[name])
  })
}

/**
 * Enters the tasks' result names in the run record, and removes the outdated result files that have these names.
 * @throws AskeeError `cli/usage`, before changing anything, if a file with such a name was not written by `askee run`
 */
export function reserveResultNames(
  tasks: readonly PlannedTask[],
  record: RunRecord,
  outputDir: string | undefined,
  emit: Emit,
  isOnlyCopy: (entry: RunRecordEntry) => boolean = () => false,
): void {
  if (outputDir === undefined) return
  const known = tasks.filter(({ name }) => record.entries.has(name))
  for (const { name } of tasks) {
    assertNoConflictingUserPath(outputDir, name)
    const [foreign] = record.entries.has(name) ? [] : existingResultPaths(outputDir, name)
    if (foreign !== undefined) throw foreignError(foreign)
  }
  const directory = realpathSync(outputDir)
  const narrowPaths = known
    .filter(({ name, hasNarrowIntegers }) => hasNarrowIntegers(record.entries.get(name) as RunRecordEntry))
    .flatMap(({ name }) => existingResultPaths(outputDir, name))
  setAside(narrowPaths, outputDir, emit, NARROW_INTEGERS_REASON)
  const unattributed = known.filter((task) => {
    const { source, sourceDigest, row } = record.entries.get(task.name) ?? {}
    if (source === undefined) return true
    if (row !== undefined && row === task.row) return false
    return (
      source !== task.source && sourceDigest !== task.sourceDigest && !existsSync(resolve(directory, source))
    )
  })
  const doubtful = unattributed.flatMap(({ name }) => existingResultPaths(outputDir, name))
  setAside(doubtful, outputDir, emit, 'that result may belong to another input with the same name')
  const unique = known.filter(({ name }) => isOnlyCopy(record.entries.get(name) as RunRecordEntry))
  const uniquePaths = unique.flatMap(({ name }) => existingResultPaths(outputDir, name))
  setAside(uniquePaths, outputDir, emit, 'this command replaces that result, and the agent no longer has it')
  const weakerPaths = known.flatMap(({ name, isTaskOf, isVerifiedOtherwise }) => {
    const entry = record.entries.get(name) as RunRecordEntry
    return isVerifiedOtherwise(entry) && !isTaskOf(entry) ? existingResultPaths(outputDir, name) : []
  })
  setAside(weakerPaths, outputDir, emit, 'this command asks for stricter verification')
  for (const { name } of known) removeOutput(outputDir, name)
  record.save(
    tasks.map(({ name, source, sourceDigest, row, insteadOf, conditions }) => [
      name,
      {
        source,
        sourceDigest,
        row,
        insteadOf,
        conditions,
        runtime: RUNTIME_GENERATION,
        key: '',
        campaign: '',
        index: 0,
      },
    ]),
  )
}

/** @throws AskeeError `cli/usage` if `NAME.failed` belongs to the user, and a failed task would overwrite it */
export function assertNoConflictingUserPath(outputDir: string, name: string): void {
  const foreign = findConflictingUserPath(outputDir, name)
  if (foreign !== undefined) throw foreignError(foreign)
}

function foreignError(path: string): Error {
  return usageError(
    `${escapeTerminalText(path)} already exists, and askee run did not write it: move it, or name another --output-dir. Nothing was sent or changed.`,
  )
}

/**
 * Updates the modification time of each result that is older than its input or a shared file, so that `make` considers the
 * result up to date.
 * @param shared the files on which every result depends
 */
export function updateResultTimestamps(
  tasks: readonly PlannedTask[],
  shared: readonly string[],
  outputDir: string,
): void {
  const modified = (path: string | null): number => (path === null ? Infinity : (tryStat(path)?.mtimeMs ?? 0))
  const newestShared = shared.reduce((newest, path) => Math.max(newest, modified(path)), 0)
  const now = new Date(systemClock.now() + 1)
  for (const { name, job } of tasks) {
    const result = join(outputDir, `${name}.out`)
    if (!existsSync(result) || modified(result) > Math.max(newestShared, modified(job.input.path))) continue
    const foreign = findConflictingUserPath(outputDir, name)
    for (const one of existingResultPaths(outputDir, name)) if (one !== foreign) utimesSync(one, now, now)
  }
}

/** The names of the tasks of a run without an output folder. */
export function nameWithoutFolder(jobs: readonly JobDefinition[]): string[] {
  const paths = jobs.map((job) => namingPathOf(job, resolve('/job')))
  const common = commonParentFolder(paths)
  return paths.map((path) => relative(common, path))
}
