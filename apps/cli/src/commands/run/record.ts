import { existsSync } from 'node:fs'
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { usageError } from '../../exit.ts'
import { printable } from '../../terminal/output.ts'

/** In the output folder: what was sent, so that the same command goes on where it was stopped. */
const FILE = '.askee-run.json'
/** What comes after the name of an input (`writeEnding`). */
const ENDINGS = ['.out', '.err', '.files']

const sentSchema = z.object({
  /** Digest of everything that the result follows from. */
  key: z.string(),
  campaign: z.string(),
  /** Of the task in its campaign. */
  index: z.number().int().nonnegative(),
  /** Once the result is written: why the program failed, or null. */
  failure: z.string().nullable().optional(),
})
const recordSchema = z.record(z.string(), sentSchema)

/** One task that was sent. */
export type Sent = z.output<typeof sentSchema>

/** Tasks by the names of their inputs, on disk where there is an output folder. */
export class RunRecord {
  readonly #directory: string | undefined
  readonly #tasks: Map<string, Sent>

  private constructor(directory: string | undefined, tasks: Map<string, Sent>) {
    this.#directory = directory
    this.#tasks = tasks
  }

  /** What an earlier run left in the folder; empty when there was none, or its record is damaged. */
  static async open(directory: string | undefined): Promise<RunRecord> {
    if (directory === undefined) return new RunRecord(directory, new Map())
    const text = await readFile(join(directory, FILE), 'utf8').catch(() => '{}')
    const record = new RunRecord(directory, new Map(Object.entries(parsed(text))))
    // Results that were deleted are fetched again.
    for (const [name, { failure, ...sent }] of record.#tasks) {
      if (failure !== undefined && !existsSync(join(directory, `${name}.out`))) record.set(name, sent)
    }
    return record
  }

  /** The task of an input, unless it was another one: another program, argument, limit or content. */
  get(name: string, key: string): Sent | undefined {
    const sent = this.#tasks.get(name)
    return sent?.key === key ? sent : undefined
  }

  set(name: string, sent: Sent): void {
    this.#tasks.set(name, sent)
  }

  /**
   * Removes what earlier tasks of these inputs left, so that nothing of them stays beside what comes now.
   * @throws AskeeError `cli/usage` where a file would make way that no run has written; then nothing has changed
   */
  async makeRoom(names: readonly string[]): Promise<void> {
    const directory = this.#directory
    if (directory === undefined) return
    const there = names.flatMap((name) =>
      ENDINGS.map((ending) => ({ name, path: join(directory, name + ending) })).filter(({ path }) =>
        existsSync(path),
      ),
    )
    const foreign = there.find(({ name }) => !this.#tasks.has(name))
    if (foreign !== undefined) {
      throw usageError(
        `${printable(foreign.path)} already exists, and askee run did not write it: name another --output-dir. Nothing was sent or changed.`,
      )
    }
    for (const { path } of there) await rm(path, { recursive: true })
  }

  /** Whole or not at all. */
  async save(): Promise<void> {
    if (this.#directory === undefined) return
    await mkdir(this.#directory, { recursive: true })
    const path = join(this.#directory, FILE)
    await writeFile(`${path}.tmp`, JSON.stringify(Object.fromEntries(this.#tasks)))
    await rename(`${path}.tmp`, path)
  }
}

function parsed(text: string): z.output<typeof recordSchema> {
  try {
    return recordSchema.parse(JSON.parse(text))
  } catch {
    return {}
  }
}
