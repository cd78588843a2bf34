import { readFile, stat } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import type { JobLabelsView } from '@askee/client'
import type { CampaignId, Digest } from '@askee/core'
import type { Requester } from '@askee/requester'
import { sliceOutput } from '@askee/wasi'
import { openOutput, tryIndexProgramOutput } from '../campaigns/stored-output.ts'

/** A larger output is not opened, because its first read verifies all of it. */
const MAX_OUTPUT_BYTES = 64 * 1024
const MAX_CHARACTERS = 60
const MAX_CELL_CHARACTERS = 1000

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
  return formatAnswer(await buffer(stdout.read()), MAX_CHARACTERS)
}

/** The beginning of a file with a task's standard output, on one line. Undefined if it is missing, large, empty or not text. */
export async function readAnswerFile(path: string): Promise<string | undefined> {
  const file = await stat(path).catch(() => undefined)
  if (!file?.isFile() || file.size > MAX_OUTPUT_BYTES) return undefined
  return formatAnswer(await readFile(path), MAX_CELL_CHARACTERS)
}

function formatAnswer(output: Buffer, maxCharacters: number): string | undefined {
  const text = output.toString().replace(/\s+/g, ' ').trim()
  if (text === '' || /[\p{Cc}\ufffd]/u.test(text)) return undefined
  const characters = [...text.slice(0, 2 * maxCharacters + 1)]
  return characters.length > maxCharacters ? `${characters.slice(0, maxCharacters).join('')}…` : text
}
