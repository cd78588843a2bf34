import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs'
import { join } from 'node:path'
import type { JobView } from '@askee/client'
import { z } from 'zod'

/** One line of the run record that `askee run` writes to its output folder, reduced to the fields that a job needs. */
const lineSchema = z.tuple([
  z.string(),
  z.object({ campaign: z.string(), index: z.number().int(), failure: z.string().nullable().optional() }),
])

/** Reads a growing run record to learn which tasks `askee run` has sent and collected. Only new lines are read each time. */
export class RunRecordReader {
  readonly #path: string
  readonly #entries = new Map<string, z.output<typeof lineSchema>[1]>()
  readonly #campaigns = new Set<string>()
  #bytesRead = 0

  constructor(outputDir: string) {
    this.#path = join(outputDir, '.askee-run.jsonl')
  }

  summary(): Pick<JobView, 'campaigns' | 'tasks' | 'collected' | 'failed'> {
    this.#refresh()
    const failures = [...this.#entries.values()].map(({ failure }) => failure)
    return {
      campaigns: [...this.#campaigns],
      tasks: failures.length,
      collected: failures.filter((failure) => failure !== undefined).length,
      failed: failures.filter((failure) => typeof failure === 'string').length,
    }
  }

  /** The result names by campaign and task index, as of the last `summary` call. */
  names(): JobView['names'] {
    const names: JobView['names'] = {}
    for (const [name, { campaign, index }] of this.#entries) {
      if (campaign === '') continue
      names[campaign] ??= {}
      names[campaign][index] = name
    }
    return names
  }

  #refresh(): void {
    if (!existsSync(this.#path)) return
    const file = openSync(this.#path, 'r')
    try {
      const added = Buffer.alloc(Math.max(0, fstatSync(file).size - this.#bytesRead))
      readSync(file, added, 0, added.byteLength, this.#bytesRead)
      const whole = added.lastIndexOf('\n') + 1
      this.#bytesRead += whole
      for (const line of added.toString('utf8', 0, whole).split('\n')) if (line !== '') this.#load(line)
    } finally {
      closeSync(file)
    }
  }

  #load(line: string): void {
    try {
      const [name, entry] = lineSchema.parse(JSON.parse(line))
      this.#entries.set(name, entry)
      if (entry.campaign !== '') this.#campaigns.add(entry.campaign)
    } catch {
      // A crash cut the line short. `askee run` ignores it too.
    }
  }
}
