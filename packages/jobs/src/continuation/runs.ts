/**
 * Lets a script that runs again continue its job, and send only the calls that are new or have failed.
 *
 * A *run* is one `map` or executor in one process. It gives each call a *key*, and its function, variables and files
 * a digest, the *work*. For each group of calls, the run first *joins*: it learns its job, and which campaigns have
 * results for it. It then submits the other calls, whose keys are stored with their campaign.
 *
 * Two runs may use one job at the same time. A submission is refused if another run has sent one of its calls or has
 * changed the job since the last join. The run then joins again, and finds those calls or gets a job of its own.
 */
import type {
  RunContinuation,
  RunJoin,
  RunJoinView,
  RunSettings,
  RunSubmission,
  SubmittedRunView,
} from '@askee/client'
import { AskeeError, BoundedMap, digestOf, utf8 } from '@askee/core'
import type { JobHost } from '../host.ts'
import { formatPositions } from '../python/positions.ts'
import { planRun, type ReadBlock, submitRun } from '../run/submission.ts'
import {
  type CallIndex,
  findMatches,
  type Journal,
  listIndexKeys,
  listUsedSlots,
  loadParts,
} from './earlier-job.ts'
import { type Digests, Join, labelRun } from './join.ts'
import { notices } from './notices.ts'
import { type Description, move, positionOf } from './part.ts'

const MAX_REMEMBERED_JOBS = 10_000

type Continued = RunSubmission & { readonly continuation: RunContinuation }

export class Runs {
  readonly #journal: Journal
  readonly #readBlock: ReadBlock
  /** By job, the runs that know its present positions. A run that is missing, as after a restart, must join again. */
  readonly #informed = new BoundedMap<string, ReadonlySet<string>>(MAX_REMEMBERED_JOBS)
  /** By work, the end of its last request. */
  readonly #turns = new Map<string, Promise<unknown>>()

  constructor(host: JobHost, requester: { readonly calls: CallIndex }, readBlock: ReadBlock) {
    this.#journal = {
      host,
      get index() {
        return requester.calls
      },
    }
    this.#readBlock = readBlock
  }

  /** @throws AskeeError those of {@link planRun} */
  join(request: RunJoin): Promise<RunJoinView> {
    const { run, view, earlier, isComplete } = request
    return this.#inTurn(request.work, request.options, async (digests) => {
      const isSettled = !isComplete && this.#isInformed(view.job, run)
      if (earlier === undefined && !isSettled) return { type: 'earlier-calls' }
      const join = new Join(this.#journal, request, digests)
      const response = await join.perform()
      const job = response.type === 'joined' ? response.view.job : undefined
      if (job !== undefined)
        this.#informed.set(job, new Set(join.hasMoved ? [] : this.#informed.get(job)).add(run))
      return response
    })
  }

  /** @throws AskeeError those of {@link submitRun}, and `job/changed` if the run must join again */
  submit(run: RunSubmission): Promise<SubmittedRunView> {
    const { continuation } = run
    if (continuation === undefined) return this.#submit(run)
    return this.#inTurn(continuation.work, run.options, (digests) =>
      this.#continue({ ...run, continuation }, digests),
    )
  }

  async #continue(run: Continued, { work, limits }: Digests): Promise<SubmittedRunView> {
    const { host, index } = this.#journal
    const { idempotencyKey, continuation } = run
    const { view, runtime, seed, scriptSeed, causes } = continuation
    // The response to an earlier attempt was lost, and has changed the job already.
    if (idempotencyKey && (await host.campaigns([idempotencyKey])).length > 0) return this.#submit(run)

    const tasks = run.tasks.map(({ keys = [], positions = [] }) => ({ keys, positions }))
    if (tasks.some(({ keys, positions }) => keys.length === 0 || keys.length !== positions.length))
      throw new AskeeError('job/input', 'each task of a continued job needs positions, and a key for each')
    const keys = tasks.flatMap((task) => task.keys)
    const matches = continuation.resume ? await findMatches(index, work, continuation.run, keys) : []
    const isOutdated = view.job !== undefined && !this.#isInformed(view.job, continuation.run)
    if (isOutdated || matches.some(({ sequence }) => sequence > continuation.seen))
      throw new AskeeError('job/changed', 'another run has changed the job: join it again')

    await this.#vacate(run)
    const description: Description = { runtime, limits, seed, scriptSeed, tasks }
    const submitted = await this.#submit(run, {
      calls: {
        run: continuation.run,
        keys: listIndexKeys(work, tasks),
        description: JSON.stringify(description),
      },
      job: view.job === undefined ? labelRun(continuation, view.series) : { id: view.job },
    })
    this.#informed.set(view.job ?? submitted.id, new Set([continuation.run]))
    return { ...submitted, notices: causes.length > 0 ? [notices.resending(keys.length, causes)] : [] }
  }

  #submit(run: RunSubmission, part: Parameters<typeof submitRun>[3] = {}): Promise<SubmittedRunView> {
    const names = run.tasks.map(({ positions }) => positions && formatPositions(positions))
    const taskNames = names.every((name) => name !== undefined) ? names : run.taskNames
    // A task without a name has its index as its position, which suffices for a program's first campaign.
    const isNamed = run.label !== undefined || taskNames?.some((name, task) => name !== String(task))
    const isFirst = (part.job?.id ?? run.job?.id) === undefined
    const named = { ...run, ...((isNamed || !isFirst) && taskNames && { taskNames }) }
    return submitRun(this.#journal.host, this.#readBlock, named, part)
  }

  /** Removes the calls that are sent again from the campaigns that had them. */
  async #vacate({ tasks, continuation: { view, replaces, causes } }: Continued): Promise<void> {
    if (view.job === undefined || replaces.length === 0) return
    const campaigns = await this.#journal.host.campaigns([view.job])
    const replaced = new Set(replaces)
    const parts = await loadParts(
      this.#journal,
      campaigns.filter(({ id }) => replaced.has(id)),
    )
    const resent = new Set<number | null>(tasks.flatMap(({ positions = [] }) => positions))
    for (const slot of listUsedSlots({ parts })) if (resent.has(positionOf(slot))) move(slot, null)
    for (const part of parts)
      if ((await part.save()) && causes.includes('failure')) await part.excuseExceptions()
  }

  #isInformed(job: string | undefined, run: string): boolean {
    return job !== undefined && this.#informed.get(job)?.has(run) === true
  }

  /** Runs the requests for one work one after another. */
  async #inTurn<T>(
    work: string,
    options: RunSettings,
    request: (digests: Digests) => Promise<T>,
  ): Promise<T> {
    const { priority, time, wallSeconds, memoryMb, outputKb, fuel, deadlineMinutes, ...terms } = options
    const plan = await planRun(this.#journal.host, options)
    const digests = {
      work: digest([work, Object.entries(terms).sort()]),
      limits: digest([
        time,
        wallSeconds,
        outputKb,
        fuel,
        deadlineMinutes,
        plan.purpose,
        plan.kind,
        plan.memoryMb,
      ]),
    }
    const response = Promise.resolve(this.#turns.get(digests.work)).then(() => request(digests))
    const turn = Promise.allSettled([response])
    this.#turns.set(digests.work, turn)
    await turn
    if (this.#turns.get(digests.work) === turn) this.#turns.delete(digests.work)
    return response
  }
}

function digest(value: unknown): string {
  return digestOf(utf8(JSON.stringify(value))).slice(0, 32)
}
