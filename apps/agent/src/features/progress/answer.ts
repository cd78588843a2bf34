import { buffer } from 'node:stream/consumers'
import type { JobLabelsView } from '@askee/client'
import type { CampaignId, Digest } from '@askee/core'
import type { Requester } from '@askee/requester'
import { sliceOutput, tryIndexProgramOutput } from '@askee/wasi'
import { openOutput } from '../campaigns/stored-output.ts'

/** A larger output is not opened, because its first read verifies all of it. */
const MAX_OUTPUT_BYTES = 64 * 1024
const MAX_CHARACTERS = 60

/** The beginning of a result's standard output, on one line. Undefined if it is large, empty or not text. */
export async function readAnswer(
  requester: Pick<Requester, 'output' | 'outputSize'>,
  id: CampaignId,
  digest: Digest,
  format: JobLabelsView['format'],
): Promise<string | undefined> {
  if (((await requester.outputSize(id, digest)) ?? 0) > MAX_OUTPUT_BYTES) return undefined
  const source = await openOutput(requester, id, digest)
  if (source === undefined) return undefined
  const program = format === 'task' ? undefined : await tryIndexProgramOutput(source)
  const stdout = program === undefined || program.exitCode === null ? sliceOutput(source) : program.stdout
  return formatAnswer(await buffer(stdout.read()))
}

function formatAnswer(output: Buffer): string | undefined {
  const text = output.toString().replace(/\s+/g, ' ').trim()
  if (text === '' || /[\p{Cc}\ufffd]/u.test(text)) return undefined
  const characters = [...text.slice(0, 2 * MAX_CHARACTERS + 1)]
  return characters.length > MAX_CHARACTERS ? `${characters.slice(0, MAX_CHARACTERS).join('')}…` : text
}
