/** Presents a checked record as the code that fetches a job's results expects an agent. Every name in it is untrusted. */
import { AskeeError } from '@askee/core'
import { isFunctionJob, type ResultPart, type ResultSource } from '@askee/jobs'
import { type RecordedPart, type RecordedResults, type RecordedTask, toResultName } from '@askee/record'
import { shortId } from './waiting.ts'

/** How many items a record may name beyond one for each byte of its outputs, as after a job was cancelled. */
const MAX_ITEMS_WITHOUT_RESULT = 1_000_000

const FAILURES = {
  time: 'the task exceeded its time limit',
  memory: 'the task exceeded its memory limit',
  'volunteer-time': 'the task needs more time than its volunteers allow',
  'volunteer-memory': 'the task needs more memory than its volunteers allow',
  module: 'the program was refused',
  engine: 'the engine failed',
} as const

/** Why volunteers could not compute a task, if the record states that. */
export function describeTaskFailure({ line }: RecordedTask): { cause: string; message: string } | undefined {
  return line.failure && { cause: line.failure, message: FAILURES[line.failure] }
}

/** Why a task has no output to read. */
export function explainMissingOutput(task: RecordedTask): string {
  if (task.line.result !== undefined) return 'the record has only the digest of its output'
  return describeTaskFailure(task)?.message ?? 'the job ended without it'
}

/**
 * Whether the tasks' names state the positions of their items, as those of `askee.map` do.
 * @throws AskeeError `record/invalid` if a function's names stand for far more items than the record can hold
 */
export function hasPositions({ isFunction, parts }: RecordedResults): boolean {
  const tasks = parts.flatMap((part) => part.tasks)
  const names = tasks.map(({ line }) => line.name)
  // `askee run` may name tasks by numbers too, such as years.
  if (!isFunction)
    return (
      parts.every(({ okExit }) => okExit.length === 0) &&
      new Set(names).size === names.length &&
      names.every((name) => /^(?:0|[1-9]\d*)$/.test(name) && Number(name) < names.length)
    )
  const campaign = { id: '', job: { program: '()' } }
  if (!isFunctionJob([{ campaign, format: 'program', isNamed: true, names: new Map(names.entries()) }]))
    return false
  const limit = tasks.reduce((sum, { output }) => sum + (output?.bytes ?? 0), MAX_ITEMS_WITHOUT_RESULT)
  let count = 0
  for (const run of names.flatMap((name) => name.split(','))) {
    const [first = 0, last = first] = run.replace('x', '1-').split('-').map(Number)
    count += Math.abs(last - first) + 1
    if (Math.max(first, last, count) > limit)
      throw new AskeeError('record/invalid', "the tasks' names stand for far more items than the record has")
  }
  return true
}

/** Gives each task a name of its own that is safe as a path in an output folder. */
export function toFolderParts({ parts }: RecordedResults, isFunction: boolean): ResultPart[] {
  const taken = new Set<string>()
  return parts.map(({ id, format, okExit, tasks }) => {
    const nameOf = ({ index, line }: RecordedTask): string => {
      if (isFunction) return line.name
      const wanted = toResultName(line.name)
      let name = wanted === undefined || taken.has(toKey(wanted)) ? `${shortId(id)}-${index}` : wanted
      while (taken.has(toKey(name))) name += '_'
      taken.add(toKey(name))
      return name
    }
    const names = new Map(tasks.map((task) => [task.index, nameOf(task)]))
    return { campaign: { id, job: { okExit: [...okExit] } }, format, names, isNamed: true }
  })
}

/** Many file systems ignore case and Unicode form. */
function toKey(name: string): string {
  return name.normalize().toLowerCase()
}

export function createRecordSource(record: RecordedResults): ResultSource {
  const parts = new Map(record.parts.map((part) => [part.id, part]))
  const tasksOf = (id: string): RecordedPart['tasks'] => parts.get(id)?.tasks ?? []
  const outputs = new Map(
    record.parts.flatMap(({ tasks }) =>
      tasks.map(({ output }) => [output?.digest as string, output] as const),
    ),
  )
  return {
    async *results(id) {
      for (const { index, line, output } of tasksOf(id)) {
        if (output === undefined) continue
        const { trap, digest } = output
        yield { type: 'accepted', index, trap, digest, cpuTimeMs: line.result?.cpuTimeMs, output: null }
      }
    },
    async output(_, digest) {
      const output = outputs.get(digest)
      if (output === undefined) throw new AskeeError('control/not-found', 'the record lacks this output')
      return output.read()
    },
    async overview(id) {
      const tasks: { failure: { message: string } | undefined }[] = []
      for (const task of tasksOf(id)) tasks[task.index] = { failure: describeTaskFailure(task) }
      return { tasks }
    },
    // No agent waits to learn that the results were fetched.
    campaigns: async () => [],
    annotateCampaign: () => Promise.reject(new AskeeError('record/invalid', 'a record cannot be changed')),
  }
}
