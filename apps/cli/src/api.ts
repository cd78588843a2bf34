/** Implements `bin/api.d.ts` with the code of `askee run`. */
import { addAbortListener } from 'node:events'
import { PassThrough } from 'node:stream'
import { type ControlClient, MAX_VOLUNTEER_PAGE } from '@askee/client'
import { AskeeError, errorCode, systemTimers } from '@askee/core'
import { SECOND } from '@askee/core/units'
import {
  DEFAULT_RUN_OPTIONS,
  type Emit,
  type PlannedJob,
  planJob,
  type ResultEvent,
  type RunOptions,
  runJobOnMesh,
} from '@askee/jobs'
import type * as api from '../bin/api.js'
import { createClient } from './commands/client.ts'
import { usageError } from './exit.ts'

/** @public */
export const connect: typeof api.connect = async ({ data, control } = {}) => {
  const client = createClient({ ...(data && { data }), ...(control && { control }) })
  return {
    node: (await client.status(undefined, 0)).node,
    run: (program, options = {}) => run(client, program, options),
    status: () => client.state(),
    volunteers: async () => (await client.volunteers({ limit: MAX_VOLUNTEER_PAGE })).volunteers,
  }
}

function toRunOptions({ args: _, signal: __, sweep = {}, timeMs, ...rest }: api.JobOptions): RunOptions {
  // The command cannot be given an empty list, and would take it for a job with one task and no input.
  const empty = Object.entries({ each: rest.each, ...sweep }).find(([, list]) => list?.length === 0)
  if (empty !== undefined) throw usageError(`${empty[0]} is empty, so the job has no tasks`)
  const sweeps = Object.entries(sweep).map(([name, values]) => ({ name, values: values.map(String) }))
  const given = Object.entries({ ...rest, time: timeMs }).filter(([, value]) => value !== undefined)
  return { ...DEFAULT_RUN_OPTIONS, ...Object.fromEntries(given), sweep: sweeps }
}

async function* run(
  client: ControlClient,
  program: string,
  options: api.JobOptions,
): ReturnType<api.Agent['run']> {
  const left = new AbortController()
  const signal = AbortSignal.any([left.signal, options.signal ?? []].flat())
  const queue = new PassThrough({ objectMode: true })
  const campaigns = new Set<string>()
  /** The newest event of each task that has a result. */
  const results = new Map<string, ResultEvent>()
  let cancelling: Promise<unknown> = Promise.resolve()
  const cancel = (): void => {
    const requests = [...campaigns].map((id) =>
      client.cancelled(id, 'cancelled by its program').catch(ignoreEnded),
    )
    cancelling = Promise.all([cancelling, ...requests])
    cancelling.catch(() => undefined)
  }
  const emit: Emit = (event) => {
    if (event.type === 'submitted') campaigns.add(event.campaign)
    if (event.type === 'waiting') for (const id of event.awaited.ids) campaigns.add(id)
    if (event.type === 'result' && event.failure === undefined) results.delete(event.name)
    else if (event.type === 'result') results.set(event.name, event)
    if (event.type === 'result' || 'code' in event) queue.write(event)
    if (!signal.aborted) return
    if (event.type === 'submitted' || event.type === 'waiting') cancel()
    if (event.type === 'submitting' || event.type === 'progress') throw signal.reason
  }
  signal.throwIfAborted()
  const job = await planJob(program, options.args ?? [], toRunOptions(options), {
    emit,
    root: '.',
    usesStdio: false,
  })
  let reported = ''
  const report = (stalled?: string): void => {
    const progress = { type: 'progress', done: results.size, total: job.definitions.length, stalled }
    if (JSON.stringify(progress) !== reported && queue.writable) queue.write(progress)
    reported = JSON.stringify(progress)
  }
  const stopPolling = systemTimers.every(SECOND, async () => {
    const listed = await client.campaigns().catch(() => [])
    report(listed.find(({ id, stalled }) => campaigns.has(id) && stalled)?.stalled)
  })
  using _listener = addAbortListener(signal, cancel)
  const running = runJobOnMesh(job, client).finally(() => {
    stopPolling()
    report()
    queue.end()
  })
  const ended = running.catch(() => undefined)
  const delivered = new Set<string>()
  try {
    for await (const event of queue.iterator({ destroyOnReturn: false }) as AsyncIterable<
      ResultEvent | api.JobProgress | api.JobNotice
    >) {
      if (signal.aborted) break
      if (event.type !== 'result') {
        yield event
        continue
      }
      const { index, name, failure } = event
      const { input, cells } = job.definitions[index] as PlannedJob['definitions'][number]
      const parameters = Object.fromEntries(
        job.invocation.parameters.map((key, i) => [key, cells[i]?.text ?? '']),
      )
      const task = { index, name, input: input.path, parameters }
      // Outputs are read only now, so that the queue stays small. One that was replaced meanwhile is skipped.
      if (failure !== undefined && results.get(name) === event) {
        delivered.add(name)
        const { stdout, stderr, files } = event.read()
        yield { type: 'result', ...task, failure, stdout, stderr, files }
      } else if (failure === undefined && delivered.delete(name)) yield { type: 'withdrawn', ...task }
    }
    signal.throwIfAborted()
    await running
    const missing = job.definitions.length - results.size
    if (missing > 0) throw new AskeeError('run/incomplete', `the job ended without ${missing} of its results`)
    if (job.destinations?.isComplete === false)
      throw new AskeeError('run/incomplete', 'a task did not write a file that `return` names')
  } finally {
    if (queue.writable) left.abort()
    await cancelling
    await ended
    await cancelling
  }
}

function ignoreEnded(error: unknown): void {
  if (errorCode(error) !== 'compute/over') throw error
}
