/** Prints a record's results as JSON. Each object is streamed, so it may be of any size. */
import type { RecordedPart, RecordedResults, RecordedTask } from '@askee/record'
import { printToStdout, writeStdout } from '../../terminal/output.ts'
import { readEnding } from './job-results.ts'
import { describeTaskFailure, explainMissingOutput } from './record-source.ts'
import { positionOf } from './whole-job.ts'

interface PrintedTask {
  readonly task: RecordedTask
  readonly fields: object
  /** A function's calls, as lines of JSON. */
  readonly calls: Iterable<{ readonly json: string }>
}

/** Prints those fields of a job that a record has: one object for each part, or one for a whole job from Python. */
export async function printRecordJson(record: RecordedResults, isByPosition: boolean): Promise<void> {
  const { job, title, signer } = record.verification
  const about = { title, signer, replayed: 0 }
  const listTasks = (part: RecordedPart) => part.tasks.map((task) => ({ part, task }))
  const groups = isByPosition
    ? [{ id: job, purpose: record.parts.at(-1)?.purpose, tasks: record.parts.flatMap(listTasks) }]
    : record.parts.map((part) => ({ id: part.id, purpose: part.purpose, tasks: listTasks(part) }))
  for (const { id, purpose, tasks } of groups) {
    if (isByPosition) tasks.sort((a, b) => positionOf(a.task.line.name) - positionOf(b.task.line.name))
    async function* describe(): AsyncGenerator<PrintedTask> {
      for (const [number, { part, task }] of tasks.entries()) {
        const { line, output } = task
        const ending = output && (await readEnding(part, part.okExit, output.read(), output.trap))
        const fields = {
          index: isByPosition ? number : task.index,
          campaign: part.id,
          state: line.result === undefined ? 'undecidable' : 'accepted',
          failure: describeTaskFailure(task),
          cpuTimeMs: line.result?.cpuTimeMs,
          error: ending?.error,
          unverified: output?.isExcerpt || undefined,
        }
        // An excerpt's output is not the volunteers', so only its calls are printed.
        const printed = output?.isExcerpt ? { ...task, output: undefined } : task
        yield { task: printed, fields, calls: listsCalls(record, isByPosition) ? await task.readCalls() : [] }
      }
    }
    await printObject({ id, purpose, record: about }, describe())
  }
}

/** Prints what `_client/recorded.py` of the Python package reads. */
export function printRecordForPython(
  record: RecordedResults,
  hasPositions: boolean,
  notes: readonly string[],
): Promise<void> {
  async function* describe(): AsyncGenerator<PrintedTask> {
    for (const { format, okExit, tasks } of record.parts)
      for (const task of tasks)
        yield {
          task,
          fields: { format, okExit },
          calls: listsCalls(record, hasPositions) ? await task.readItems() : [],
        }
  }
  return printObject({ record: { hasPositions, notes } }, describe())
}

/** Only then has `hasPositions` limited the number of items that the tasks' names stand for. */
function listsCalls({ isFunction }: RecordedResults, hasPositions: boolean): boolean {
  return isFunction && hasPositions
}

async function printObject(head: object, tasks: AsyncIterable<PrintedTask>): Promise<void> {
  const open = (fields: object): string => JSON.stringify(fields).slice(0, -1)
  writeStdout(`${open(head)},"tasks":[`)
  let separator = ''
  for await (const { task, fields, calls } of tasks) {
    const { line, output } = task
    writeStdout(
      separator + open({ ...fields, name: line.name, reason: output ? null : explainMissingOutput(task) }),
    )
    separator = ','
    let hasCalls = false
    for (const { json } of calls) {
      writeStdout(`${hasCalls ? ',' : ',"calls":['}${json}`)
      hasCalls = true
    }
    if (hasCalls) writeStdout(']')
    if (output === undefined) {
      writeStdout(',"result":null}')
      continue
    }
    writeStdout(`,"result":${open({ trap: output.trap, fuel: line.result?.fuel })},"output":"`)
    for await (const piece of output.read()) writeStdout(Buffer.from(piece).toString('hex'))
    writeStdout('"}}')
  }
  printToStdout(']}')
}
