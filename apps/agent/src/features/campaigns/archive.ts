import { once } from 'node:events'
import { Readable } from 'node:stream'
import { findJobOfCampaign, type ResultPreviewView } from '@askee/client'
import { AskeeError, type CampaignId } from '@askee/core'
import type { CampaignOverview, Requester } from '@askee/requester'
import { type OutputPart, sliceOutput } from '@askee/wasi'
import { ZipFile } from 'yazl'
import { openOutput, tryIndexProgramOutput } from './stored-output.ts'

const MAX_PREVIEW_FILES = 8
const MAX_PREVIEW_BYTES = 16 * 1024

/** Streams the results of a campaign's job as a ZIP archive, laid out like an output folder. */
export function archiveJobResults(requester: Requester, id: CampaignId): Readable {
  const zip = new ZipFile()
  const stream = zip.outputStream as Readable
  const closed = new AbortController()
  stream.once('close', () => closed.abort())
  const fill = async (): Promise<void> => {
    for (const part of findJobOfCampaign(requester.list([id]), id)?.campaigns ?? []) {
      for await (const { path, read } of listFiles(
        requester,
        await requester.overview(part.id as CampaignId),
      )) {
        const content = Readable.from(read(), { objectMode: false })
        // ZIP allows no name that starts like a Windows drive.
        zip.addReadStream(content, path.replace(/^([a-z]):/i, '$1%3A'))
        await once(content, 'end', { signal: closed.signal })
      }
    }
    zip.end()
  }
  fill().catch((error: Error) => stream.destroy(error))
  return stream
}

/** Returns the beginning of the files that one task has in the archive. A task without a result has none. */
export async function previewResult(
  requester: Requester,
  id: CampaignId,
  index: number,
): Promise<ResultPreviewView> {
  const campaign = await requester.overview(id)
  const tasks = campaign.tasks.filter((task) => task.index === index)
  const all = await Array.fromAsync(listFiles(requester, { ...campaign, tasks }))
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

async function* listFiles(
  requester: Requester,
  { id, job, tasks }: CampaignOverview,
): AsyncGenerator<OutputPart & { readonly path: string }> {
  const names = requester.taskNames(id)
  for (const { index, result } of tasks) {
    const name = names === undefined ? String(index) : names[index]
    if (result === null || !name) continue
    const source = await openOutput(requester, id, result.output)
    if (source === undefined) throw new AskeeError('control/not-found', `the output of task ${index} is lost`)
    const program = job?.format === 'task' ? undefined : await tryIndexProgramOutput(source)
    const { stdout, stderr, files, exitCode } =
      program !== undefined && (program.exitCode !== null || (result.trap !== null && program.hasContent))
        ? program
        : {
            stdout: sliceOutput(source),
            stderr: sliceOutput(source, 0, 0),
            files: [],
            exitCode: job?.format === 'program' ? null : 0,
          }
    const isSuccess = result.trap === null && [0, ...(job?.okExit ?? [])].some((code) => code === exitCode)
    yield { path: isSuccess ? `${name}.out` : `${name}.failed/stdout`, ...stdout }
    if (stderr.size > 0) yield { path: `${name}.err`, ...stderr }
    for (const file of files)
      yield { ...file, path: `${name}.${isSuccess ? '' : 'failed/'}files/${file.path}` }
  }
}
