/** Presents a running job as the API's stream of events. */
import { hash } from 'node:crypto'
import { addAbortListener } from 'node:events'
import { PassThrough } from 'node:stream'
import { AskeeError, systemTimers } from '@askee/core'
import { SECOND } from '@askee/core/units'
import {
  type JobEvent,
  type PlannedJob,
  planJob,
  type ResultEvent,
  runJobLocally,
  runJobOnMesh,
} from '@askee/jobs'
import type * as api from '../../bin/api.js'
import { JobCampaigns } from './campaigns.ts'
import { parseJob } from './options.ts'

/** How long a stopped job waits for its agent to confirm the cancellation. */
const STOP_TIMEOUT = 5 * SECOND
const NOT_CANCELLED =
  'the agent did not confirm the cancellation, so the job may continue. To check: askee jobs'

/** @param socket the agent's control socket. Without one, the job runs locally */
export async function* runJob(
  program: string,
  given: api.JobOptions,
  root: string,
  socket?: string,
): ReturnType<api.Agent['run']> {
  const { args, options, signal, warnings } = parseJob(program, given, socket !== undefined)
  signal?.throwIfAborted()
  const run = new JobRun(options.local ? undefined : socket)
  using _listener = signal && addAbortListener(signal, () => void run.stop())
  const running = run.start((context) =>
    planJob(program, args, options, { ...context, root, usesStdio: false, takesFiles: true }),
  )
  await using _cleanup = {
    async [Symbol.asyncDispose]() {
      if (!(await run.stop()) && !signal?.aborted) throw new AskeeError('client/unreachable', NOT_CANCELLED)
    },
  }
  yield* warnings
  yield* run.events()
  if (!(await run.stop())) yield { type: 'warning', code: 'not-cancelled', message: NOT_CANCELLED }
  signal?.throwIfAborted()
  await running
}

function fingerprintOf({ failure, stdout, stderr, files }: api.TaskResult): string {
  const contents = [stdout, stderr, ...files.map(({ bytes }) => bytes)].map((bytes) => hash('sha256', bytes))
  return hash('sha256', JSON.stringify([failure, files.map(({ path }) => path), contents]))
}

function createOverturnedError(name: string): AskeeError {
  return new AskeeError(
    'run/overturned',
    `the result of ${name}, which the loop has already received, came from volunteers that were caught lying. Discard what was computed from it, and run the job again`,
  )
}

type Plan = (context: Pick<PlannedJob['context'], 'emit' | 'signal'>) => Promise<PlannedJob>

class JobRun {
  readonly #stopped = new AbortController()
  /** Aborted after the cancellation, which still needs the agent. */
  readonly #closed = new AbortController()
  readonly #campaigns: JobCampaigns | undefined
  readonly #queue = new PassThrough({ objectMode: true })
  /** The newest event of each task that has a result. */
  readonly #results = new Map<number, ResultEvent>()
  #job: PlannedJob | undefined
  #total = 0
  #reported = ''
  #ended: Promise<unknown> | undefined
  #stopping: Promise<boolean> | undefined

  constructor(socket: string | undefined) {
    const onNotice = (message: string): void => {
      if (this.#queue.writable) this.#queue.write({ type: 'warning', code: 'agent-state', message })
    }
    this.#campaigns =
      socket === undefined ? undefined : new JobCampaigns(socket, this.#closed.signal, onNotice)
  }

  /** Runs the job to its end. The caller need not handle a rejection. */
  start(plan: Plan): Promise<void> {
    const running = this.#run(plan).finally(() => {
      this.#reportProgress()
      this.#queue.end()
      if (!this.#stopped.signal.aborted) this.#closed.abort()
    })
    this.#ended = running.catch(() => undefined)
    return running
  }

  async #run(plan: Plan): Promise<void> {
    const { signal } = this.#stopped
    const job = await plan({ emit: (event) => this.#onEvent(event), signal })
    signal.throwIfAborted()
    this.#job = job
    this.#total = this.#campaigns || job.options.all ? job.definitions.length : 1
    this.#pollProgress().catch(() => undefined)
    await (this.#campaigns ? runJobOnMesh(job, this.#campaigns.client) : runJobLocally(job, signal))
    const missing = this.#total - this.#results.size
    if (missing > 0) throw new AskeeError('run/incomplete', `the job ended without ${missing} of its results`)
    if (job.destinations?.isComplete === false)
      throw new AskeeError('run/incomplete', 'a task did not write a file that `return` names')
  }

  #onEvent(event: JobEvent): void {
    if (event.type === 'submitting' || event.type === 'progress') this.#stopped.signal.throwIfAborted()
    this.#campaigns?.onEvent(event)
    if (event.type === 'result' && event.failure === undefined) this.#results.delete(event.index)
    else if (event.type === 'result') this.#results.set(event.index, event)
    if ((event.type === 'result' || 'code' in event) && this.#queue.writable) this.#queue.write(event)
  }

  async #pollProgress(): Promise<never> {
    for (;;) {
      await systemTimers.sleep(SECOND, this.#closed.signal)
      const { stalled, notices = [] } = (await this.#campaigns?.poll()) ?? {}
      for (const notice of notices) this.#onEvent(notice)
      this.#reportProgress(stalled)
    }
  }

  #reportProgress(stalled?: string): void {
    const progress = { type: 'progress', done: this.#results.size, total: this.#total, stalled }
    if (!this.#job || !this.#queue.writable || JSON.stringify(progress) === this.#reported) return
    this.#reported = JSON.stringify(progress)
    this.#queue.write(progress)
  }

  /** Yields the events until the job ends or is stopped. */
  async *events(): AsyncGenerator<api.JobEvent> {
    const queued: AsyncIterable<ResultEvent | api.JobProgress | api.JobNotice> = this.#queue.iterator({
      destroyOnReturn: false,
    })
    /** The fingerprint of each result that was yielded. */
    const delivered = new Map<number, string>()
    for await (const event of queued) {
      if (this.#stopped.signal.aborted) return
      if (event.type !== 'result') {
        yield event
        continue
      }
      const { index, name, failure } = event
      const { definitions, invocation } = this.#job as PlannedJob
      const { input, cells } = definitions[index] as PlannedJob['definitions'][number]
      const parameters = Object.fromEntries(
        invocation.parameters.map((key, i) => [key, cells[i]?.text ?? '']),
      )
      const task = { index, name, input: input.path, parameters }
      // Outputs are read only now, so that the queue stays small. One that was replaced meanwhile is skipped.
      if (failure === undefined || this.#results.get(index) !== event) continue
      const { stdout, stderr, files } = event.read()
      const result = { type: 'result', ...task, failure, stdout, stderr, files } as const
      const [earlier, fingerprint] = [delivered.get(index), fingerprintOf(result)]
      delivered.set(index, fingerprint)
      // A result that was in doubt comes again once it is confirmed.
      if (earlier === undefined) yield result
      else if (earlier !== fingerprint) throw createOverturnedError(name)
    }
  }

  /** Cancels the job, unless it has ended. Resolves within {@link STOP_TIMEOUT}: to false if the job may continue on the agent. */
  stop(): Promise<boolean> {
    this.#stopping ??= this.#cancel()
    return this.#stopping
  }

  async #cancel(): Promise<boolean> {
    this.#stopped.abort()
    if (this.#closed.signal.aborted) return true
    this.#queue.end()
    const late = Promise.withResolvers<boolean>()
    const clearTimer = systemTimers.after(STOP_TIMEOUT, () => late.resolve(false))
    const cancelled =
      this.#campaigns?.cancel().then(
        () => true,
        () => false,
      ) ?? true
    const isCancelled = await Promise.race([cancelled, late.promise])
    this.#closed.abort()
    await Promise.race([this.#ended, late.promise])
    clearTimer()
    return isCancelled
  }
}
