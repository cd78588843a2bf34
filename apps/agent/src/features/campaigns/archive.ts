/** A job's results for the window: as an archive, as a table, and the beginning of one. */
import { once } from 'node:events'
import { Readable } from 'node:stream'
import { findJobOfCampaign, type ResultPreviewView } from '@askee/client'
import type { CampaignId, Digest } from '@askee/core'
import type { ResultFile, StoredPart } from '@askee/jobs/archive'
import type { Requester } from '@askee/requester'
import type { OutputPart } from '@askee/wasi'
import { ZipFile } from 'yazl'
import { StreamedResponse } from '../../http/register-routes.ts'
import { openOutput } from './stored-output.ts'

const MAX_PREVIEW_FILES = 8
const MAX_PREVIEW_BYTES = 16 * 1024

export type ResultStore = Pick<
  Requester,
  'list' | 'output' | 'outputSize' | 'overview' | 'taskNames' | 'taskRows'
>

/**
 * Reads the campaigns of a campaign's whole job.
 * @throws AskeeError `job/result-differs`, `job/unchecked`
 */
export async function readJobParts(requester: ResultStore, id: CampaignId): Promise<StoredPart[]> {
  const { assertChecked } = await import('@askee/jobs')
  const { campaigns = [] } = findJobOfCampaign(requester.list([id]), id) ?? {}
  const parts = await Array.fromAsync(campaigns, (campaign) => readPart(requester, campaign.id as CampaignId))
  for (const part of parts) await assertChecked(part)
  return parts
}

export async function readPart(requester: ResultStore, id: CampaignId): Promise<StoredPart> {
  const { assertNotStopped, nameTasks } = await import('@askee/jobs')
  const { job, tasks } = await requester.overview(id)
  const campaign = { id, ...(job && { job }) }
  const named = nameTasks({ ...campaign, tasks: tasks.length }, requester.taskNames(id))
  assertNotStopped({ campaign, ...named })
  return {
    campaign,
    format: job?.format ?? 'program',
    ...named,
    rows: requester.taskRows(id),
    tasks,
    open: (digest) => openOutput(requester, id, digest as Digest),
  }
}

/** Streams the results so far as a ZIP archive, laid out like an output folder. It fails if an output cannot be read. */
export function archiveResults(parts: readonly StoredPart[]): StreamedResponse {
  const zip = new ZipFile()
  const stream = zip.outputStream as Readable
  zip.on('error', (error: Error) => stream.destroy(error))
  const closed = new AbortController()
  stream.once('close', () => closed.abort())
  const fill = async (): Promise<void> => {
    for await (const { path, read } of listFiles(parts)) {
      const content = Readable.from(read(), { objectMode: false })
      // ZIP allows no name that starts like a Windows drive, as the result of an input `a:1.csv` does.
      zip.addReadStream(content, path.replace(/^([a-z]):/i, '$1%3A'), { mode: 0o100644 })
      await once(content, 'end', { signal: closed.signal })
    }
    zip.end()
  }
  fill().catch((error: Error) => stream.destroy(error))
  return new StreamedResponse('application/zip', stream)
}

/** Streams only the archive's table. */
export async function tabulateResults(parts: readonly StoredPart[]): Promise<StreamedResponse> {
  let last: ResultFile | undefined
  for await (last of listFiles(parts));
  return new StreamedResponse('text/csv', (last as ResultFile).read())
}

/** Returns the beginning of the files that one task has in the archive. A task without a result has none. */
export async function previewResult(
  requester: ResultStore,
  id: CampaignId,
  index: number,
): Promise<ResultPreviewView> {
  const part = await readPart(requester, id)
  const names = new Map(part.names.entries().filter(([one]) => one === index))
  await (await import('@askee/jobs')).assertChecked({ ...part, names })
  const all = (await Array.fromAsync(listFiles([{ ...part, names }]))).slice(0, -1)
  const files = await Array.fromAsync(all.slice(0, MAX_PREVIEW_FILES), async (file) => {
    const head = await readHead(file)
    return { path: file.path, size: file.size, text: head.includes(0) ? null : head.toString() }
  })
  const isWhole = files.every(({ size, text }) => text !== null && size <= MAX_PREVIEW_BYTES)
  return { files, isComplete: isWhole && files.length === all.length }
}

async function readHead(part: OutputPart): Promise<Buffer> {
  let head = Buffer.alloc(0)
  for await (const piece of part.read()) {
    head = Buffer.concat([head, piece.subarray(0, MAX_PREVIEW_BYTES - head.byteLength)])
    if (head.byteLength === MAX_PREVIEW_BYTES) break
  }
  return head
}

/** A volunteer's agent never loads the engine. */
async function* listFiles(parts: readonly StoredPart[]): AsyncGenerator<ResultFile> {
  yield* (await import('@askee/jobs/archive')).listResultFiles(parts)
}
