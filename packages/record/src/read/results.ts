/** Reads the results of an untrusted record. It checks the record first, and runs none of its code. */
import { createHash } from 'node:crypto'
import { AskeeError, type Digest, digestOf } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { readChunks } from '../bytes.ts'
import { isPortablePath, resultPath } from '../format/paths.ts'
import { parsePositions } from '../format/plain/batch.ts'
import { type PlainCall, readExcerpt, readPlainCalls } from '../format/plain/calls.ts'
import type { Content, PartLine, TaskLine } from '../format/schema.ts'
import { type ContentReader, joinContent } from '../verify/content.ts'
import { describeFailure } from '../verify/describe.ts'
import { RecordFiles } from '../verify/files.ts'
import { readManifest } from '../verify/integrity.ts'
import { checkRecord, toVerification, type Verification, type VerifyOptions } from '../verify/verify.ts'
import { encodeExcerpt } from './excerpt.ts'

/** The longest ending that a result's name gets in an output folder. */
const LONGEST_SUFFIX = '.failed'

export interface RecordedOutput {
  readonly digest: Digest
  readonly bytes: number
  readonly trap: string | null
  /** Whether it was built from the plain values of a withheld batch, instead of being what the volunteers returned. */
  readonly isExcerpt: boolean
  read(): AsyncIterable<Uint8Array>
}

export interface RecordedTask {
  /** Its index in its part. */
  readonly index: number
  /** Its name is untrusted text. */
  readonly line: TaskLine
  /** Undefined if the task has no result, or the record has only its digest. */
  readonly output: RecordedOutput | undefined
  /** The position in the job of each of a function's answers, or null for one that the job no longer uses. */
  listPositions(answerCount: number): (number | null)[]
  /** The plain form of a function's items and values, as in `values.jsonl`. A program's task has none. */
  readCalls(): Promise<Iterable<PlainCall>>
  /** Like {@link readCalls}, but it may leave out the values, which is faster. */
  readItems(): Promise<Iterable<PlainCall>>
}

/** One campaign of the job, without the tasks that were replaced. */
export interface RecordedPart {
  readonly id: string
  readonly purpose: string
  /** `program`: its outputs are in the encoding of @askee/wasi. `task`: they are plain bytes. */
  readonly format: 'program' | 'task'
  readonly okExit: readonly number[]
  readonly tasks: readonly RecordedTask[]
}

export interface RecordedResults extends Disposable {
  /** What the check found. Nothing was replayed. */
  readonly verification: Verification
  /** Whether the job ran a Python function. */
  readonly isFunction: boolean
  /** How many tasks were planned but never sent. */
  readonly unsent: number
  readonly parts: readonly RecordedPart[]
}

/** @throws AskeeError `record/different`, `record/invalid`, `record/newer`, `file/*` */
export async function openRecordResults(
  path: string,
  options: Pick<VerifyOptions, 'signal' | 'onProgress'> = {},
): Promise<RecordedResults> {
  using cleanup = new DisposableStack()
  const files = cleanup.use(await RecordFiles.open(path))
  const parts: { line: PartLine; tasks: { index: number; line: TaskLine }[] }[] = []
  let index = 0
  const checked = await checkRecord(files, options, (line) => {
    if (line.type === 'part') parts.push({ line, tasks: [] })
    if (line.type === 'task') parts.at(-1)?.tasks.push({ index, line })
    index = line.type === 'part' || line.type === 'receipts' ? 0 : index + 1
  })
  const { header, contents, check } = checked
  const verification = toVerification(checked)
  if (verification.verdict === 'different') {
    const lines = ['no results were read from the record.', ...describeFailure(verification)]
    throw new AskeeError('record/different', lines.map(escapeTerminalText).join('\n'))
  }
  const described = await Array.fromAsync(parts, async ({ line, tasks: listed }) => {
    const tasks = listed.map((task) => openTask(contents, task.index, task.line))
    const { id, manifest } = readManifest(line)
    const format = await detectFormat(contents, tasks)
    return { id, purpose: manifest.purpose, format, okExit: line.okExit, tasks }
  })
  const owned = cleanup.move()
  return {
    verification,
    isFunction: check.summary.python?.isFunction ?? header.program.endsWith('()'),
    unsent: header.unsent,
    parts: described,
    [Symbol.dispose]: () => owned.dispose(),
  }
}

function openTask(contents: ContentReader, index: number, line: TaskLine): RecordedTask {
  const { name, result, excerpt } = line
  const listPositions = (answerCount: number): (number | null)[] => parsePositions(name, answerCount) ?? []
  const readCalls = async (withValues: boolean): Promise<Iterable<PlainCall>> => {
    if (excerpt !== undefined && result?.output.stored === undefined)
      return readExcerpt(await contents.open('output', excerpt))
    const input = await contents.open('input', line.input)
    return withValues && result !== undefined
      ? readPlainCalls(line, input, await contents.open('output', result.output))
      : readPlainCalls({ name }, input, undefined)
  }
  return {
    index,
    line,
    output: openOutput(contents, line),
    listPositions,
    readCalls: () => readCalls(true),
    readItems: () => readCalls(false),
  }
}

function openOutput(
  contents: ContentReader,
  { name, result, excerpt }: TaskLine,
): RecordedOutput | undefined {
  if (result === undefined) return undefined
  const { output, trap } = result
  if (output.stored !== undefined) {
    const read = () => readOutput(contents, output)
    return { digest: output.sha256, bytes: output.stored.bytes, trap, isExcerpt: false, read }
  }
  if (excerpt === undefined) return undefined
  async function* read(): AsyncGenerator<Uint8Array> {
    yield encodeExcerpt(name, await readExcerpt(await contents.open('output', excerpt as Content)))
  }
  const digest = digestOf(Buffer.from(`${excerpt.sha256}/${name}`))
  return { digest, bytes: excerpt.stored?.bytes ?? 0, trap: null, isExcerpt: true, read }
}

/** A record states no format, but only a WASI program's data has frames or exit codes. */
async function detectFormat(
  contents: ContentReader,
  tasks: readonly RecordedTask[],
): Promise<RecordedPart['format']> {
  for (const { line } of tasks) {
    if (line.input.stored?.frame !== undefined || line.excerpt !== undefined) return 'program'
    const output = line.result && (await contents.open('output', line.result.output))
    if (typeof output?.layout?.exitCode === 'number') return 'program'
  }
  return 'task'
}

async function* readOutput(contents: ContentReader, output: Content): AsyncGenerator<Uint8Array> {
  const joined = joinContent(await contents.open('output', output))
  const hash = createHash('sha256')
  for await (const chunk of joined ? readChunks(joined) : []) {
    hash.update(chunk)
    yield chunk
  }
  if (hash.digest('hex') !== output.sha256)
    throw new AskeeError('record/different', 'the record was changed while it was read')
}

/** Returns a task's name as a path that stays inside an output folder on every system, or undefined if it is too long. */
export function toResultName(name: string): string | undefined {
  const escaped = resultPath(name, true, 0, '').slice('results/'.length, -'.out'.length)
  return isPortablePath(escaped + LONGEST_SUFFIX) ? escaped : undefined
}
