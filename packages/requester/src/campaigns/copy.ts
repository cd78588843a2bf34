/**
 * Lets a job reuse the results of another job's campaign.
 *
 * The copy is an ended campaign with an id, labels and task names of its own, so either job can be changed or deleted without
 * the other. It keeps the original's signed manifest and receipts, which are the evidence for its results. Volunteers never
 * learn its id. Large inputs and outputs are stored once for both.
 */
import { AskeeError, type CampaignId, toHex } from '@askee/core'
import type { JobLabels } from '../api.ts'
import { applyCoordinatorEvent } from '../coordinator/machine.ts'
import { type StateRecord, serializeStateRecords } from '../coordinator/records.ts'
import type { CoordinatorState } from '../coordinator/state/state.ts'
import { runGeneratorToEnd } from '../journal/generators.ts'
import type { JournaledCampaign } from '../journal/journal.ts'
import type { Services } from '../services.ts'

/** Rows written per transaction. */
const PAGE_SIZE = 200
/** The tables that are copied in pages, each with its columns besides `campaign` and `digest`. */
const PAGED_TABLES = Object.entries({ blobs: 'bytes', documents: 'kind, document', exit_codes: 'code' })

/** Implements `Requester.copy`, and returns the copy as the journal has it. */
export async function copyCampaign(
  { ctx, database, queue }: Services,
  source: CampaignId,
  job: string | undefined,
): Promise<JournaledCampaign> {
  const { journal, outputs, clock, random, run } = ctx
  const id = toHex(random.bytes(32)) as CampaignId
  const size = database.prepare('SELECT total(length(bytes)) FROM blobs WHERE campaign = ?').pluck()
  if (outputs.shortage(id, size.get(source) as number) !== undefined)
    throw new AskeeError('compute/journal', 'there is no space for a copy of the results')
  const labels = labelsOfCopy(queue.describe(source).job, job)
  // The records of a running campaign could change between two pages.
  const reading = journal.reading(source)
  const { state, manifest } = ctx.find(source) ? runGeneratorToEnd(reading) : await run(reading)
  const submitted = clock.now()
  // This state is the copy's own. Cancelling it withdraws the results that are in doubt, and ends the open tasks.
  applyCoordinatorEvent(state, { type: 'cancelled', now: submitted, reason: 'unfinished when it was copied' })
  if (state.phase === 'running' && state.referee.reviewFrom !== undefined)
    throw new AskeeError(
      'compute/running',
      `job ${source} is checking the results of a volunteer that has lied`,
    )
  const { priority: _, ...config } = state.config

  const commit = database.transaction(() => {
    if (database.prepare('SELECT 1 FROM campaigns WHERE id = ?').get(source) === undefined)
      throw new AskeeError('compute/unknown-campaign', `job ${source} was deleted`)
    database.prepare('INSERT INTO files SELECT ?, digest FROM files WHERE campaign = ?').run(id, source)
    database
      .prepare('INSERT INTO campaigns (id, manifest, config, submitted) VALUES (?, ?, ?, ?)')
      .run(id, manifest, JSON.stringify({ ...config, job: labels }), submitted)
    // Deleting the copy loses nothing that the original lacks, so it counts as fetched.
    journal.catalog.annotate(id, { taskNames: state.tasks.map(() => null), fetched: true })
    journal.calls.copy(source, id)
    database
      .prepare('INSERT INTO rejections SELECT ?, task, call, reason FROM rejections WHERE campaign = ?')
      .run(id, source)
  })
  // The copy exists only after `commit`. The next start deletes the rows that a failure or a crash leaves.
  database.prepare('INSERT INTO orphans VALUES (?)').run(id)
  await run(writeRecords(database, id, listRecordsOfCopy(state)))
  await run(copyRows(database, source, id))
  commit()
  return run(journal.reading(id))
}

/** Keeps the labels that describe the tasks, and drops those that tie them to the original's job. */
function labelsOfCopy(original: JobLabels = {}, job: string | undefined): JobLabels {
  const { id, series, lastRun, run, script, outputDir, unsent, ...kept } = original
  return { ...kept, ...(job !== undefined && { id: job }) }
}

/** Omits the volunteers' credit, which would otherwise count twice, and the settlements, which the original delivers. */
function listRecordsOfCopy({
  cancelled,
  priority,
  isHeld,
  losses,
  ...state
}: CoordinatorState): StateRecord[] {
  return serializeStateRecords({ ...state, phase: 'finished' }, [
    'campaign',
    ...state.tasks.map(({ index }) => `task/${index}` as const),
    ...[...state.leases.values()].map(({ id }) => `lease/${id}` as const),
    ...Object.values(state.nodes).map(({ id }) => `node/${id}` as const),
    ...state.accusations.map((_, index) => `accusation/${index}` as const),
  ])
}

function* writeRecords(
  database: Services['database'],
  id: CampaignId,
  records: readonly StateRecord[],
): Generator<void> {
  const insert = database.prepare('INSERT INTO records (campaign, key, value) VALUES (?, ?, ?)')
  const write = database.transaction((page: readonly StateRecord[]) => {
    for (const { key, value } of page) insert.run(id, key, value)
  })
  for (let from = 0; from < records.length; from += PAGE_SIZE) {
    write(records.slice(from, from + PAGE_SIZE))
    yield
  }
}

function* copyRows(database: Services['database'], source: CampaignId, id: CampaignId): Generator<void> {
  for (const [table, columns] of PAGED_TABLES) {
    const copyPage = database.prepare(
      `INSERT INTO ${table} (campaign, digest, ${columns})
       SELECT @id, digest, ${columns} FROM ${table}
       WHERE campaign = @source AND digest > (SELECT coalesce(max(digest), '') FROM ${table} WHERE campaign = @id)
       ORDER BY digest LIMIT ${PAGE_SIZE}`,
    )
    while (copyPage.run({ id, source }).changes > 0) yield
  }
}
