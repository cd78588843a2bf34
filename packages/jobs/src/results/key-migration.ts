/**
 * The migration of an output folder's task keys. A key is a digest of the program and its input, so it can be converted only by
 * a command that has both. Entries that belong to no task of the command stay as they are, for a later one.
 */
import { basename } from 'node:path'
import { digestOf } from '@askee/core'
import type { ProgramFile } from '@askee/wasi'
import { MAX_INPUT_BYTES } from '../campaign/inputs.ts'
import { DEFAULT_LIMIT_OPTIONS } from '../campaign/limits.ts'
import { tryStat } from '../inputs/files.ts'
import { createInputReader } from '../inputs/find.ts'
import type { RunOptions } from '../options.ts'
import type { JobDefinition } from '../planning/combinations.ts'
import type { createInputEncoder, TaskCommandBuilder } from '../planning/invocation.ts'
import type { RunRecord, RunRecordEntry } from './record.ts'

interface Run {
  readonly options: RunOptions
  readonly invocation: TaskCommandBuilder
  readonly encode: Awaited<ReturnType<typeof createInputEncoder>>
  /** The digest of the shared files. */
  readonly image: string | undefined
  readonly hash: (verification: RunOptions, input: string) => string
}

/** Gives today's key to each entry that release 0.1.0 or an earlier one wrote for one of these tasks. */
export function migrateTaskKeys(
  record: RunRecord,
  tasks: readonly { job: JobDefinition; keyedDigest: string; key: string }[],
  run: Run,
): void {
  const { options, invocation, encode, image, hash } = run
  const currentKeys = new Set(tasks.map(({ key }) => key))
  // An entry with verification options is from a later release.
  const entries = [...record.entries].filter(
    ([, { key, verification }]) => key !== '' && verification === undefined && !currentKeys.has(key),
  )
  if (entries.length === 0) return
  const inlineFiles = entries.some(([, { keepsPaths }]) => !keepsPaths) ? readInlineFiles(run) : undefined
  const repeatOf = createRepeatFinder(
    tasks.map(({ job }) => job),
    invocation.parameters,
  )
  const withImage = (digest: string): string => (image === undefined ? digest : `${digest},${image}`)
  const suffixes = listLimitSuffixes(options)
  const newKeys = new Map<string, string>()
  // Unmatched entries stay, so without this each run would hash all inputs again.
  const recordedKeys = new Set(record.entries.values().map(({ key }) => key))
  for (const { job, keyedDigest, key } of tasks) {
    if (recordedKeys.has(key)) continue
    const inputs = [withImage(keyedDigest)]
    if (inlineFiles !== undefined) inputs.push(digestOf(encode(job, job.input.read(), inlineFiles).encode()))
    const repeat = repeatOf(job)
    if (repeat > 0)
      inputs.push(withImage(digestOf(encode({ ...job, repeats: [repeat] }, job.input.read()).encode())))
    for (const input of inputs) for (const suffix of suffixes) newKeys.set(hash(options, input + suffix), key)
  }
  record.save(
    entries.flatMap(([name, entry]): [string, RunRecordEntry][] => {
      const key = newKeys.get(entry.key)
      return key === undefined ? [] : [[name, { ...entry, key }]]
    }),
  )
}

/** The first keys included the limits after the input's digest: those of this command, or else the defaults. */
function listLimitSuffixes(options: RunOptions): string[] {
  const names = ['fuel', 'outputKb', 'memoryMb'] as const
  const given = names.map((name) => options[name] ?? DEFAULT_LIMIT_OPTIONS[name])
  return ['', `,${given}`, `,${names.map((name) => DEFAULT_LIMIT_OPTIONS[name])}`]
}

/** The files of `--files` were part of each input, under their base names. There were no folders and no parameters. */
function readInlineFiles({ options, invocation: { common, parameters } }: Run): ProgramFile[] | undefined {
  const hasFolders =
    options.absoluteFiles !== undefined || options.files?.some((path) => tryStat(path)?.isDirectory())
  if (hasFolders || parameters.length > 0 || common.files.length === 0 || common.bytes > MAX_INPUT_BYTES)
    return undefined
  return common.files.map(({ source }) => ({ path: basename(source), bytes: createInputReader(source)() }))
}

/**
 * A task's random seed came from one number instead of `repeats`. It has a digit for the table and for each sweep, whose base is
 * the number of rows or values. The digit counts the earlier ones with the same label, which now end in `~2`, `~3` and so on.
 */
function createRepeatFinder(
  jobs: readonly JobDefinition[],
  parameters: readonly string[],
): (job: JobDefinition) => number {
  const factorCount = jobs[0]?.repeats.length ?? 0
  const laterSweeps = factorCount > 1 ? parameters.slice(1 - factorCount) : []
  const split = ({ label }: JobDefinition): string[] => {
    const starts = [0, ...laterSweeps.map((name) => label.lastIndexOf(`,${name}=`))]
    return starts.map((start, i) => label.slice(start, starts[i + 1]))
  }
  const labels = jobs.map(split)
  const bases = labels[0]?.map((_, i) => new Set(labels.map((parts) => parts[i])).size) ?? []
  return (job) =>
    split(job).reduce(
      (repeat, part, i) => repeat * (bases[i] ?? 1) + Number(/~(\d+)$/.exec(part)?.[1] ?? 1) - 1,
      0,
    )
}
