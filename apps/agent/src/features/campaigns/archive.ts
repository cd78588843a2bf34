import { once } from 'node:events'
import { Readable } from 'node:stream'
import { findJobOfCampaign, type ResultPreviewView } from '@askee/client'
import type { CampaignOverview, Requester } from '@askee/compute'
import { AskeeError, type CampaignId } from '@askee/core'
import { decodeProgramOutput, isProgramOutput, type ProgramFile } from '@askee/wasi'
import { ZipFile } from 'yazl'

const MAX_PREVIEW_FILES = 8
const MAX_PREVIEW_BYTES = 16 * 1024

/** Streams the results of a campaign's job as a ZIP archive, laid out like an output folder. It reads one output at a time. */
export function archiveJobResults(requester: Requester, id: CampaignId): Readable {
  const zip = new ZipFile()
  const stream = zip.outputStream as Readable
  const closed = new AbortController()
  stream.once('close', () => closed.abort())
  const fill = async (): Promise<void> => {
    for (const part of findJobOfCampaign(requester.list(), id)?.campaigns ?? []) {
      for await (const { path, bytes } of listFiles(
        requester,
        await requester.overview(part.id as CampaignId),
      )) {
        const content = Readable.from([bytes])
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
  const files = all.slice(0, MAX_PREVIEW_FILES).map(({ path, bytes }) => {
    const head = bytes.subarray(0, MAX_PREVIEW_BYTES)
    return { path, size: bytes.byteLength, text: head.includes(0) ? null : Buffer.from(head).toString() }
  })
  const isWhole = files.every(({ size, text }) => text !== null && size <= MAX_PREVIEW_BYTES)
  return { files, isComplete: isWhole && files.length === all.length }
}

async function* listFiles(
  requester: Requester,
  { id, job, tasks }: CampaignOverview,
): AsyncGenerator<ProgramFile> {
  const names = requester.taskNames(id)
  for (const { index, result } of tasks) {
    const name = names === undefined ? String(index) : names[index]
    if (result === null || !name) continue
    const bytes = await requester.output(id, result.output)
    if (bytes === undefined) throw new AskeeError('control/not-found', `the output of task ${index} is lost`)
    const { stdout, stderr, files, exitCode } =
      job?.format !== 'task' && isProgramOutput(bytes, result.trap)
        ? decodeProgramOutput(bytes)
        : {
            stdout: bytes,
            stderr: new Uint8Array(),
            files: [],
            exitCode: job?.format === 'program' ? null : 0,
          }
    const isSuccess = result.trap === null && [0, ...(job?.okExit ?? [])].some((code) => code === exitCode)
    yield { path: isSuccess ? `${name}.out` : `${name}.failed/stdout`, bytes: stdout }
    if (stderr.byteLength > 0) yield { path: `${name}.err`, bytes: stderr }
    for (const file of files)
      yield { ...file, path: `${name}.${isSuccess ? '' : 'failed/'}files/${file.path}` }
  }
}
