import { appendFileSync, closeSync, existsSync, mkdirSync, openSync, readSync } from 'node:fs'
import { dirname, join, sep } from 'node:path'
import { fileErrorReason, orUndefined, syncFiles } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { z } from 'zod'
import { usageError } from '../errors.ts'
import { tryStat } from '../inputs/files.ts'
import { readEarlierEntries } from './migrations.ts'
import { existingResultPaths } from './outputs.ts'

/** The run record's file: one JSON entry a line. Each result's last entry counts. Several commands may append at once. */
const LOG = '.askee-run.jsonl'

const pathsSchema = z.array(z.string()).optional()
const entrySchema = z.object({
  /** The input's path, relative to the output folder. */
  source: z.string().optional(),
  /** The digest of the input's content. It lets a later run recognize the input file even if the file has been moved. */
  sourceDigest: z.string().optional(),
  /** Identifies a task of a table by its input's path and its values, because a new row can change the label in `source`. */
  row: z.string().optional(),
  /** The name that the result would have had by default. Set only if that name could not be used. */
  insteadOf: z.string().optional(),
  /** The digest of everything that determines the result: the program, its input and the verification options. */
  key: z.string(),
  /** The task's seed, start date and time zone, and the digest of the program and input for which they were chosen. */
  conditions: z
    .object({
      work: z.string(),
      seed: z.hex().length(16),
      date: z.number().nonnegative(),
      zone: z.string(),
      folders: z.array(z.string()).optional(),
    })
    .optional(),
  /** The verification options in `key`. */
  verification: z.object({ f: z.number(), engines: z.string(), assurance: z.string() }).optional(),
  /** The highest `--f` that the result satisfies. */
  tolerates: z.number().optional(),
  /** Set if the result rests on one of the researcher's own machines alone. */
  own: z.boolean().optional(),
  /** Whether the task saw the files of `--files` at their relative paths. Only the migration of keys reads it. */
  keepsPaths: z.boolean().optional(),
  /** The generation of Askee's Python runtime. Absent for the first. */
  runtime: z.number().optional(),
  /** Whether the task reports what it did. */
  isObserved: z.boolean().optional(),
  /** Set while the last command has lacked the task, so that its result was set aside. */
  isRemoved: z.literal(true).optional(),
  /** The ID of the task's campaign; empty until the task is submitted. */
  campaign: z.string(),
  /** The key with which the task is being submitted. Set only while it is unknown whether the agent has created the campaign. */
  idempotencyKey: z.string().optional(),
  /** The task's index in its campaign. */
  index: z.number().int().nonnegative(),
  /** The limits with which the task was submitted. */
  limits: z
    .object({ fuel: z.number(), memoryBytes: z.number(), outputBytes: z.number(), wallTime: z.number() })
    .optional(),
  /** Why the program failed, regardless of `--ok-exit`. Null if it succeeded; undefined until the result is written. */
  failure: z.string().nullable().optional(),
  /** Set if the result was rejected. `failure` is then the reason, and this is its value without the rejection. */
  beforeRejection: z.string().nullable().optional(),
  /** The CPU time that the task took, as reported by a volunteer. */
  cpuTimeMs: z.number().optional(),
  /** The digest of the new output, if the campaign found the first result wrong and replaced it. */
  corrected: z.string().optional(),
  /** What was written: the digest of the standard output, and whether the program created files. */
  written: z
    .object({
      stdout: z.string(),
      hasFiles: z.boolean(),
      /** The path and digest of each created file. */
      files: z.array(z.tuple([z.string(), z.string()])).optional(),
      /** The digest of the standard error, unless it was empty. */
      stderr: z.string().optional(),
      /** What the task has reported, so that a run which reuses the result judges it again. */
      report: z
        .object({
          readEmptyInput: z.literal(true).optional(),
          readDate: z.enum(['yes', 'possibly']).optional(),
          missed: pathsSchema,
          listed: pathsSchema,
          moved: pathsSchema,
          left: pathsSchema,
          variables: pathsSchema,
        })
        .optional(),
    })
    .optional(),
})
const lineSchema = z.tuple([z.string(), entrySchema])
/** A line with settings of the whole folder. The last value of each counts. */
const settingsSchema = z.object({ agent: z.string(), admit: z.string() }).partial()
type FolderSettings = z.output<typeof settingsSchema>

/** The record of one task, stored under the name of its result. */
export type RunRecordEntry = z.output<typeof entrySchema>

/** Records a run's tasks by result name, so that repeating the command resumes it. Without a folder, nothing is stored. */
export class RunRecord {
  readonly #log: string | undefined
  readonly #entries = new Map<string, RunRecordEntry>()
  readonly #campaigns = new Set<string>()
  readonly #idempotencyKeys = new Set<string>()
  #bytesRead = 0
  readonly #settings: FolderSettings = {}

  /**
   * Reads the entries of earlier runs. Damaged entries are skipped.
   * @param access `write` creates the output folder and the record file if they are missing. `read` creates nothing, and
   * leaves the reading of the record file to {@link refresh}
   * @throws AskeeError `cli/usage` if the folder cannot be written
   */
  constructor(directory: string | undefined, access: 'read' | 'write' = 'write') {
    if (directory === undefined) return
    this.#log = join(directory, LOG)
    if (access === 'write') createLog(directory)
    for (const pair of readEarlierEntries(directory)) this.#load(pair)
    if (access === 'write') this.refresh()
  }

  /** Reads the entries of an output folder, without creating the folder or a record file. */
  static read(directory: string): ReadonlyMap<string, RunRecordEntry> {
    const record = new RunRecord(directory, 'read')
    record.refresh()
    return record.entries
  }

  /** The entries by result name, in the order in which they were last written. */
  get entries(): ReadonlyMap<string, RunRecordEntry> {
    return this.#entries
  }

  /** The ID of every campaign that the record mentions, oldest first, even if its tasks were resubmitted since. */
  get campaigns(): ReadonlySet<string> {
    return this.#campaigns
  }

  /** The key of every submission that the record mentions, whether or not its campaign is known. */
  get idempotencyKeys(): ReadonlySet<string> {
    return this.#idempotencyKeys
  }

  /** The node ID of the agent that has the folder's work. */
  get agent(): string | undefined {
    return this.#settings.agent
  }

  /** The last admission mode that a command gave for this folder. */
  get admit(): string | undefined {
    return this.#settings.admit
  }

  /** Makes the record and these results survive a power cut. */
  async sync(names: readonly string[]): Promise<void> {
    if (this.#log === undefined) return
    const directory = dirname(this.#log)
    await syncFiles(names.flatMap((name) => existingResultPaths(directory, name)))
    await syncFiles([this.#log])
  }

  saveAgent(agent: string): void {
    this.#saveSetting('agent', agent)
  }

  saveAdmit(mode: string): void {
    this.#saveSetting('admit', mode)
  }

  #saveSetting(name: keyof FolderSettings, value: string): void {
    if (this.#log === undefined || value === this.#settings[name]) return
    appendFileSync(this.#log, `\n${JSON.stringify({ [name]: value })}\n`)
    this.refresh()
  }

  /**
   * Records the entries in one write.
   * @param flush whether the entries must survive a power loss
   */
  save(entries: readonly (readonly [name: string, entry: RunRecordEntry])[], { flush = false } = {}): void {
    if (entries.length === 0) return
    if (this.#log === undefined) {
      for (const [name, entry] of entries) this.#entries.set(name, entry)
      return
    }
    // The first line break ends a line that a crash or a full disk cut short.
    appendFileSync(this.#log, `\n${entries.map((pair) => `${JSON.stringify(pair)}\n`).join('')}`, { flush })
    this.refresh()
  }

  /**
   * Reads the entries that this command or another one has appended to the record file since it was last read.
   * @param maxBytes how much to read at most, unless the next line is longer
   * @returns whether the limit left a part unread
   */
  refresh(maxBytes = Infinity): boolean {
    if (this.#log === undefined) return false
    const unread = (tryStat(this.#log)?.size ?? 0) - this.#bytesRead
    if (unread <= 0) return false
    const added = Math.min(unread, maxBytes)
    const bytes = Buffer.alloc(added)
    const file = openSync(this.#log, 'r')
    try {
      readSync(file, bytes, 0, added, this.#bytesRead)
    } finally {
      closeSync(file)
    }
    let start = 0
    for (let end = bytes.indexOf('\n'); end !== -1; end = bytes.indexOf('\n', start)) {
      if (end > start) this.#load(parseJson(bytes.toString('utf8', start, end)))
      start = end + 1
    }
    this.#bytesRead += start
    return added < unread && (start > 0 || this.refresh(2 * maxBytes))
  }

  #load(pair: unknown): void {
    if (!Array.isArray(pair)) Object.assign(this.#settings, settingsSchema.safeParse(pair).data)
    const { data } = lineSchema.safeParse(pair)
    // A name leads to files that are replaced, so it must stay inside the folder.
    if (data === undefined || data[0].replaceAll(sep, '/').split('/').includes('..')) return
    this.#entries.delete(data[0])
    this.#entries.set(...data)
    if (data[1].campaign !== '') this.#campaigns.add(data[1].campaign)
    if (data[1].idempotencyKey !== undefined) this.#idempotencyKeys.add(data[1].idempotencyKey)
  }
}

function createLog(directory: string): void {
  try {
    mkdirSync(directory, { recursive: true })
    appendFileSync(join(directory, LOG), '')
  } catch (error) {
    throw usageError(
      `results cannot be written to ${escapeTerminalText(directory)}: ${fileErrorReason(error)}`,
    )
  }
}

function parseJson(text: string): unknown {
  return orUndefined(() => JSON.parse(text))
}

/** Whether a job has written its results to this folder. */
export function isOutputFolder(path: string): boolean {
  return existsSync(join(path, LOG))
}
