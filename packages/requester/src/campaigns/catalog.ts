import { BoundedMap, type CampaignId, type Digest, getOrInsert, type Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import type {
  CampaignAnnotation,
  JobLabels,
  Rejection,
  TaskNames,
  TaskOutcomes,
  TaskOverview,
  TaskRows,
} from '../api.ts'
import { failureToReport } from '../coordinator/leases/failures.ts'
import type { CoordinatorState } from '../coordinator/state/state.ts'
import type { TaskRecord } from '../coordinator/state/task.ts'

/** The output of a WASI program ends with this record header and its exit code. See `decodeProgramOutput`. */
const EXIT_HEADER = [0, 4, 0, 0, 0]
export const EXIT_RECORD_BYTES = EXIT_HEADER.length + 4
const MAX_CACHED_NAMES = 16
const WHOLE_TASK = -1

interface CatalogEntry {
  readonly job?: JobLabels
  readonly fetched?: true
  readonly ended?: Timestamp
  /** The nonzero exit codes, by output. */
  readonly exitCodes: Map<Digest, number>
  readonly replaced: ReadonlySet<number>
  /** By task index. */
  readonly rejections: Map<number, Rejection[]>
}

/** The part of the journal that no decision depends on: each campaign's job, task names, exit codes and rejections. */
export class JobCatalog {
  readonly #database: Database
  readonly #cache = new Map<CampaignId, CatalogEntry>()
  /** The names of small campaigns. Each round of an optimizer is a campaign, and is compared with all earlier ones of its job. */
  readonly #fewNames = new BoundedMap<CampaignId, TaskNames>(100_000)

  constructor(database: Database) {
    this.#database = database
  }

  /** The entry stays cached until {@link evict} is called. */
  get(id: CampaignId): CatalogEntry {
    const entry = this.#cache.get(id) ?? this.#read(id)
    this.#cache.set(id, entry)
    return entry
  }

  evict(id: CampaignId): void {
    this.#cache.delete(id)
  }

  taskNames(id: CampaignId): TaskNames | undefined {
    const names = this.#database.prepare('SELECT names FROM task_names WHERE campaign = ?').pluck().get(id)
    return names === undefined ? undefined : JSON.parse(names as string)
  }

  taskRows(id: CampaignId): TaskRows | undefined {
    const rows = this.#database.prepare('SELECT content FROM task_rows WHERE campaign = ?').pluck().get(id)
    return rows === undefined ? undefined : JSON.parse(rows as string)
  }

  addTaskRows(id: CampaignId, rows: TaskRows): void {
    this.#database
      .prepare('INSERT INTO task_rows (campaign, content) VALUES (?, ?)')
      .run(id, JSON.stringify(rows))
  }

  exitCodes(id: CampaignId): Map<Digest, number> {
    const codes = this.#database
      .prepare('SELECT digest, code FROM exit_codes WHERE campaign = ? AND code IS NOT NULL')
      .all(id) as { digest: Digest; code: number }[]
    return new Map(codes.map(({ digest, code }) => [digest, code]))
  }

  rejections(id: CampaignId, task?: number): Map<number, Rejection[]> {
    const rows = this.#database
      .prepare('SELECT task, call, reason FROM rejections WHERE campaign = ? AND task BETWEEN ? AND ?')
      .all(id, task ?? 0, task ?? Number.MAX_SAFE_INTEGER) as { task: number; call: number; reason: string }[]
    const byTask = new Map<number, Rejection[]>()
    for (const { task, call, reason } of rows)
      getOrInsert(byTask, task, () => []).push(call === WHOLE_TASK ? { reason } : { call, reason })
    return byTask
  }

  annotate(id: CampaignId, { job, taskNames, fetched, rejections = [] }: CampaignAnnotation): void {
    const write = (sql: string, value: unknown) => this.#database.prepare(sql).run(JSON.stringify(value), id)
    this.#database.transaction(() => {
      this.#discardSummary(id)
      if (job) write('UPDATE campaigns SET labels = ? WHERE id = ?', { ...this.get(id).job, ...job })
      if (fetched !== undefined) write('UPDATE campaigns SET fetched = ? WHERE id = ?', Number(fetched))
      if (taskNames) write('INSERT OR REPLACE INTO task_names (names, campaign) VALUES (?, ?)', taskNames)
      for (const { task, call = WHOLE_TASK, reason } of rejections) {
        const sql =
          reason === null
            ? 'DELETE FROM rejections WHERE campaign = @id AND task = @task AND call = @call'
            : 'INSERT OR REPLACE INTO rejections VALUES (@id, @task, @call, @reason)'
        this.#database.prepare(sql).run({ id, task, call, ...(reason !== null && { reason }) })
      }
    })()
    if (taskNames) this.#fewNames.delete(id)
    if (job || taskNames || fetched !== undefined) this.evict(id)
    // Reading the whole entry again after each rejected task would take quadratic time.
    const cached = this.#cache.get(id)?.rejections
    for (const task of new Set(rejections.map(({ task }) => task))) {
      const present = this.rejections(id, task).get(task)
      if (present) cached?.set(task, present)
      else cached?.delete(task)
    }
  }

  /** Marks the campaign's tasks that have one of these names as replaced. Returns whether there were any. */
  replaceTasks(id: CampaignId, names: ReadonlySet<string | null>): boolean {
    const own = this.#fewNames.get(id) ?? this.taskNames(id) ?? []
    if (own.length <= MAX_CACHED_NAMES) this.#fewNames.set(id, own)
    if (!own.some((name) => name !== null && names.has(name))) return false
    this.annotate(id, { taskNames: own.map((name) => (names.has(name) ? null : name)) })
    return true
  }

  /** @param output the output, or its last {@link EXIT_RECORD_BYTES} */
  recordExitCode(id: CampaignId, digest: Digest, output: Uint8Array): void {
    const tail = output.subarray(-EXIT_RECORD_BYTES)
    if (tail.length < EXIT_RECORD_BYTES || EXIT_HEADER.some((byte, i) => tail[i] !== byte)) return
    const code = new DataView(tail.buffer, tail.byteOffset).getInt32(EXIT_HEADER.length, true)
    if (code === 0) return
    this.#database.prepare('INSERT OR REPLACE INTO exit_codes VALUES (?, ?, ?)').run(id, digest, code)
    this.#cache.get(id)?.exitCodes.set(digest, code)
  }

  /** Call it in the transaction that outdates the summary, because the agent may stop before the new one is stored. */
  #discardSummary(id: CampaignId): void {
    this.#database.prepare('UPDATE campaigns SET summary = NULL WHERE id = ?').run(id)
  }

  #read(id: CampaignId): CatalogEntry {
    const { job, ended, fetched } = this.#database
      .prepare("SELECT coalesce(labels, config -> 'job') AS job, ended, fetched FROM campaigns WHERE id = ?")
      .get(id) as { job: string | null; ended: Timestamp | null; fetched: number }
    return {
      ...(job !== null && { job: JSON.parse(job) }),
      ...(ended !== null && { ended }),
      ...(fetched === 1 && { fetched: true }),
      exitCodes: this.exitCodes(id),
      rejections: this.rejections(id),
      replaced: new Set(this.taskNames(id)?.flatMap((name, index) => (name === null ? index : []))),
    }
  }
}

export function withRejections(task: TaskOverview, byTask: CatalogEntry['rejections']): TaskOverview {
  const rejections = task.result && byTask.get(task.index)
  return rejections ? { ...task, rejections } : task
}

export function hasTaskFailed(
  { job, exitCodes, rejections }: CatalogEntry,
  state: CoordinatorState,
  task: TaskRecord,
): boolean {
  const { outcome } = task
  if (outcome?.kind !== 'accepted') return outcome !== null && failureToReport(state, task) !== undefined
  if (rejections.has(task.index)) return true
  const code = job?.format === 'task' ? undefined : exitCodes.get(outcome.vote.output)
  return outcome.vote.trap !== null || (code !== undefined && !job?.okExit?.includes(code))
}

export function countOutcomes(entry: CatalogEntry, state: CoordinatorState): TaskOutcomes {
  const counts = { tasks: 0, succeeded: 0, failed: 0, outputs: 0 }
  for (const task of state.tasks) {
    if (entry.replaced.has(task.index)) continue
    counts.tasks++
    if (task.status === 'accepted') counts.outputs++
    if (hasTaskFailed(entry, state, task)) counts.failed++
    else if (task.status === 'accepted') counts.succeeded++
  }
  return counts
}
