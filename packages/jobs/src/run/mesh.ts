import { join } from 'node:path'
import type { CampaignSummaryView, NodeStatusView, TaskRowsView } from '@askee/client'
import { formatCount } from '@askee/core/text'
import { assertInputsFitStorage, MAX_INLINE_INPUT_BYTES } from '../campaign/inputs.ts'
import { resendLostBlocks } from '../campaign/lost-blocks.ts'
import { retryAcrossAgentRestarts } from '../campaign/restarts.ts'
import {
  type CampaignPlan,
  sendCampaign,
  toAwaitedCampaigns,
  warnAboutOtherCampaigns,
} from '../campaign/send.ts'
import { reportVolunteerWarnings } from '../campaign/volunteer-warnings.ts'
import type { NativeCheck } from '../comparison/check.ts'
import { type Emit, type JobContext, note } from '../events.ts'
import type { JobHost } from '../host.ts'
import type { RunOptions } from '../options.ts'
import type { JobDefinition } from '../planning/combinations.ts'
import type { TaskCommandBuilder } from '../planning/invocation.ts'
import {
  assertNoConflictingUserPath,
  buildPlannedTasks,
  haveLimitsChanged,
  type PlannedTask,
  reserveResultNames,
  updateResultTimestamps,
} from '../planning/tasks.ts'
import { RUNTIME_GENERATION } from '../python/generation.ts'
import { ResultCollector } from '../results/collector.ts'
import { discardResult, withdrawDoubtedResults } from '../results/doubt.ts'
import { confirmFetched } from '../results/fetch.ts'
import { lockFolder } from '../results/folder-lock.ts'
import { createFileSaver, emitOutput, ignoreAcceptedExitCode, type TaskOutcome } from '../results/outputs.ts'
import { RunRecord, type RunRecordEntry } from '../results/record.ts'
import { rejectionOf } from '../results/rejection.ts'
import { observe, observeStored } from '../results/reports.ts'
import { describeTask, toTaskRows } from '../results/rows.ts'
import { findRemovedTasks, setAsideRemovedTasks } from '../results/set-aside.ts'
import { isResultsTable, writeResultsTable } from '../results/table.ts'
import { detectFileChange, detectResultChange, warnAboutChanges } from '../results/verify.ts'
import { adoptCampaigns, type Batch, findPendingBatches, splitIntoBatches } from './batches.ts'
import { ComparisonGate, readWritten } from './comparison-gate.ts'
import { FolderJob } from './folder-job.ts'
import { IncompleteTasks, type PrepareWhole } from './incomplete.ts'
import { lowerRunningCampaigns } from './lowering.ts'
import { findObsolete, isOutdated, reportEarlierTasks } from './obsolete.ts'
import { judgeAgain, reconcileEntry } from './reconcile.ts'
import { formatSummary, reportProblems } from './report.ts'
import { reportUndecided } from './undecided.ts'

export interface MeshRunPlan extends CampaignPlan {
  /** The path of the program or script. */
  readonly program: string
  readonly options: RunOptions
  readonly isObserved: boolean | undefined
  readonly isPythonScript: boolean | undefined
  readonly nativeCheck: NativeCheck
  readonly status: NodeStatusView
  /** Throws if no invitation covers new tasks. Fetching results needs none. */
  readonly assertMaySubmit: () => void
  /** Present if the tasks lack some Python packages, and can be sent again with all of them. */
  readonly prepareWhole?: PrepareWhole | undefined
}

/**
 * Submits the tasks that have no result and are not running yet, then waits for the results of all tasks.
 * @returns whether every task has a successful result
 */
export async function runOnMesh(
  client: JobHost,
  plan: MeshRunPlan,
  invocation: TaskCommandBuilder,
  jobs: readonly JobDefinition[],
  context: JobContext,
): Promise<boolean> {
  const { outputDir, check, okExit } = plan.options
  const record = new RunRecord(outputDir)
  // Until the submissions are recorded. No other command writes to a folder of the agent.
  using sending = new DisposableStack()
  if (outputDir !== undefined && !plan.options.isStaging)
    sending.use(await lockFolder(outputDir, context.emit))
  record.refresh()
  const tasks = await buildPlannedTasks(jobs, invocation, plan, record, outputDir, context.emit)
  const rowsOf = (some: readonly PlannedTask[]): TaskRowsView =>
    toTaskRows(
      some.map(({ job }) => job),
      invocation.parameters,
      context,
    )
  const relist = (): void => void (outputDir && writeTable(outputDir))
  const run = new MeshRun(client, { ...plan, rowsOf, relist }, record, tasks, context.emit)
  const writeTable = (folder: string, emit: Emit = () => {}): void => {
    // The agent builds the table of its own jobs on request.
    if (plan.options.isStaging) return
    const rows = tasks.map((task) => ({
      ...describeTask(task.job, context),
      name: task.name,
      entry: run.entryOf(task),
      abortReason: run.aborted.get(task.name),
    }))
    writeResultsTable(folder, invocation.parameters, rows, okExit, emit)
  }
  await run.resume()
  if (!plan.nativeCheck.isDecisive) await run.gate.enforce()
  await run.send(() => invocation.common.assertUnchanged())
  sending.dispose()
  // An interrupted run must not leave a table that lists the results that it replaces.
  if (outputDir !== undefined && isResultsTable(join(outputDir, 'results.csv'))) writeTable(outputDir)
  // Touch before waiting, so that an input that changes in the meantime stays newer than its result.
  if (outputDir !== undefined) {
    updateResultTimestamps(
      tasks.filter(({ name }) => !run.changed.has(name)),
      [plan.program, ...invocation.common.files.map(({ source }) => source), ...(check ? [check] : [])],
      outputDir,
    )
  }
  plan.nativeCheck.start(jobs)
  await run.wait()
  await run.resendIncomplete(() => invocation.common.assertUnchanged())
  // A sampled task that was corrected or sent again is compared only now.
  await run.gate.enforce()
  const campaigns = await retryAcrossAgentRestarts(client, () => run.withdrawDoubted(), context.emit)
  for (const task of tasks) run.announce(task)
  if (outputDir !== undefined) writeTable(outputDir, context.emit)
  const isSuccess = await run.conclude(context)
  if (plan.options.isStaging) await record.sync(tasks.map(({ name }) => name))
  else if (outputDir !== undefined && run.changed.size === 0)
    await confirmFetched(client, record, run.changedFiles, campaigns)
  return isSuccess
}

interface RowPlan extends MeshRunPlan {
  readonly rowsOf: (tasks: readonly PlannedTask[]) => TaskRowsView
  readonly relist: () => void
}

/** The state of one `askee run` on the mesh, with a method for each phase: resume, send, wait and conclude. */
class MeshRun {
  readonly #client: JobHost
  #plan: RowPlan
  readonly #record: RunRecord
  readonly #warnedIssuers = new Set<string>()
  readonly #tasks: readonly PlannedTask[]
  readonly #emit: Emit
  readonly #collector: ResultCollector
  readonly #job: FolderJob
  readonly #incomplete: IncompleteTasks
  readonly gate: ComparisonGate
  #isReleased = false
  /** Whether this run has cancelled a held campaign, whose hold the new ones take over. */
  #isHeld = false
  /** For each running campaign, maps the index of each awaited task to the name of its result. */
  readonly #awaited = new Map<string, Map<number, string>>()
  /** The earlier campaigns that contain tasks which this run resubmits. */
  readonly #replaced = new Set<string>()
  /** The folder's campaigns that the agent has. */
  #stored = new Map<string, CampaignSummaryView>()
  #unsent: PlannedTask[] = []
  /** The batches of unsent tasks that an earlier run may have sent. */
  #pending: Batch[] = []
  /** Maps the name of each result that was modified on disk to a description of the change. Such a result is not overwritten. */
  readonly changed = new Map<string, string>()
  /** The same for results that only have a modified file in `NAME.files`. They count as results. */
  readonly changedFiles = new Map<string, string>()
  /** The tasks that failed at the volunteers without returning anything, and why. */
  readonly aborted = new Map<string, string>()

  constructor(client: JobHost, plan: RowPlan, record: RunRecord, tasks: readonly PlannedTask[], emit: Emit) {
    this.#client = client
    this.#plan = plan
    this.#record = record
    this.#tasks = tasks
    this.#emit = emit
    this.#job = new FolderJob(client, plan, record, emit)
    const byName = new Map(tasks.map((task) => [task.name, task]))
    this.#incomplete = new IncompleteTasks(record, plan.prepareWhole !== undefined)
    const onResult = (name: string): void => {
      const task = byName.get(name) as PlannedTask
      this.#incomplete.update(task)
      this.#onResult(task)
    }
    const judge = {
      examine: (name: string, output: TaskOutcome['output']) =>
        plan.nativeCheck.reports.judge((byName.get(name) as PlannedTask).job, name, observe(output)),
      store: this.#job.storeRejections.bind(this.#job),
    }
    this.#collector = new ResultCollector({ ...plan, onResult, judge }, record, emit)
    this.gate = new ComparisonGate(client, plan, {
      tasks,
      record,
      stored: () => this.#stored,
      entryOf: (task) => this.entryOf(task),
      offer: (task) => this.#offer(task),
      onRejected: () => {
        for (const task of tasks) this.#onResult(task)
        plan.relist()
      },
    })
  }

  announce(task: PlannedTask): void {
    const { name } = task
    const entry = this.aborted.has(name) ? { failure: this.aborted.get(name) } : this.entryOf(task)
    if (!this.changed.has(name)) this.#collector.announce(task, entry)
  }

  /** Announces a task's result or failure, and offers it to the native check. */
  #onResult(task: PlannedTask): void {
    if (!this.#isReleased || this.#incomplete.has(task)) return
    this.announce(task)
    this.#offer(task)
  }

  /** Announces the results so far, once the comparison allows it. */
  async #release(): Promise<void> {
    if (this.#isReleased) return
    if (this.#plan.nativeCheck.isDecisive) await this.gate.compareSample().then(() => this.gate.enforce())
    this.#isReleased = true
    for (const task of this.#tasks) this.#onResult(task)
  }

  #offer(task: PlannedTask): void {
    const { job, name } = task
    if (this.#incomplete.has(task) || rejectionOf(this.entryOf(task)) !== undefined) return
    const { failure, written, isObserved, corrected } = this.entryOf(task) ?? {}
    if (isObserved && written && failure !== null)
      this.#plan.nativeCheck.reports.add(job, name, observeStored(written))
    if (isOutdated(task, this.#record)) return
    const { outputDir = '', okExit } = this.#plan.options
    const error = ignoreAcceptedExitCode(failure, okExit)
    if (error === undefined || this.changed.has(name) || this.changedFiles.has(name)) return
    if (error !== null) return void this.#plan.nativeCheck.offerFailure(job, name, error)
    const exitCode = okExit?.find((code) => failure === `exit code ${code}`) ?? 0
    const read = () => this.#collector.endings.get(name)?.output ?? readWritten(outputDir, name, exitCode)
    this.#plan.nativeCheck.offer(job, name, read, corrected)
  }

  /** Collects the results of tasks that have finished since the previous run, and determines which tasks must be submitted. */
  async resume(): Promise<void> {
    const { outputDir, okExit, retryFailed } = this.#plan.options
    if (outputDir !== undefined) {
      for (const task of this.#tasks)
        judgeAgain(task, this.#record, this.#plan.nativeCheck.reports, outputDir, okExit)
      this.#record.save(
        this.#tasks.flatMap((task) => reconcileEntry(task, this.entryOf(task), outputDir, okExit)),
      )
      for (const task of this.#tasks) {
        const { failure, written } = this.entryOf(task) ?? {}
        if (failure === undefined) assertNoConflictingUserPath(outputDir, task.name)
        if (ignoreAcceptedExitCode(failure, okExit) !== null) continue
        const change = detectResultChange(outputDir, task.name, written)
        const fileChange = change ? undefined : detectFileChange(outputDir, task.name, written)
        if (change) this.changed.set(task.name, change)
        if (fileChange) this.changedFiles.set(task.name, fileChange)
      }
    }
    let listed = await this.withdrawDoubted()
    adoptCampaigns(this.#record, listed)
    await this.#job.open(listed)
    if (outputDir !== undefined) {
      const present = new Set(this.#tasks.map(({ name }) => name))
      const hasParameters = this.#tasks.some(({ job }) => job.cells.length > 0)
      const folder = { record: this.#record, outputDir }
      const changed = findRemovedTasks(present, hasParameters, folder)
      await this.#job.updateTaskNames(changed)
      setAsideRemovedTasks(changed, folder, this.#emit)
    }
    const { running } = this.#job
    await lowerRunningCampaigns(this.#client, this.#plan, this.#record, this.#tasks, running, this.#emit)
    if (await this.#cancelObsolete()) listed = await this.withdrawDoubted()
    const campaigns = new Map(listed.map((campaign) => [campaign.id, campaign]))
    this.#stored = campaigns
    /** The IDs of earlier campaigns that are still computing a task of this run. */
    const needed = new Set<string>()
    for (const task of this.#tasks) {
      const entry = this.entryOf(task)
      const state = campaigns.get(entry?.campaign ?? '')?.state
      if (entry === undefined || state === undefined) continue
      if (entry.failure === undefined && state === 'running') {
        if (haveLimitsChanged(entry, this.#plan)) continue
        needed.add(entry.campaign)
      }
      // Results that are already written are awaited too, because a campaign may correct them until it ends.
      const names = this.#awaited.get(entry.campaign) ?? new Map<number, string>()
      this.#awaited.set(entry.campaign, names.set(entry.index, task.name))
    }
    for (const { id, state, tasks, accepted, undecided, doubted } of campaigns.values()) {
      const names = this.#awaited.get(id)
      const isChecking = accepted + undecided === tasks || doubted !== undefined
      if (names === undefined || (state === 'running' && (needed.has(id) || isChecking))) continue
      if (state !== 'running') await this.#collector.follow(this.#client, id, names)
      this.#awaited.delete(id)
    }
    this.#unsent = this.#tasks.filter((task) => {
      const entry = this.entryOf(task)
      if (entry?.failure === undefined)
        return this.#awaited.get(entry?.campaign ?? '')?.has(entry?.index ?? 0) !== true
      return (
        ignoreAcceptedExitCode(entry.failure, okExit) !== null &&
        (retryFailed || haveLimitsChanged(entry, this.#plan))
      )
    })
    for (const { name } of this.#unsent) {
      const entry = this.#record.entries.get(name)
      if (entry !== undefined && entry.failure === undefined) this.#replaced.add(entry.campaign)
    }
    const currentEntryOf = (task: PlannedTask): RunRecordEntry | undefined => {
      const entry = this.entryOf(task)
      if (entry === undefined || task.isVerifiedOtherwise(entry)) return undefined
      return task.isTaskOf(entry) && !haveLimitsChanged(entry, this.#plan) ? entry : undefined
    }
    this.#pending = findPendingBatches(this.#unsent, currentEntryOf, listed)
  }

  /** Deletes the folder's results that are in doubt, also those of other runs' tasks. Returns the campaigns as they were before. */
  async withdrawDoubted(): Promise<CampaignSummaryView[]> {
    const listed = await this.#client.campaigns([...this.#record.campaigns, ...this.#record.idempotencyKeys])
    const ids = listed.filter(({ fetched }) => !fetched).map(({ id }) => id)
    const folder = { record: this.#record, outputDir: this.#plan.options.outputDir }
    if (folder.outputDir !== undefined) await withdrawDoubtedResults(this.#client, ids, folder, this.#emit)
    return listed
  }

  /** Returns whether there was a campaign to cancel. */
  async #cancelObsolete(): Promise<boolean> {
    const obsolete = findObsolete(this.#job.running, this.#tasks, this.#record, this.#plan.options)
    for (const { id, held = false } of obsolete) {
      this.#plan.assertMaySubmit()
      this.#isHeld ||= held
      await this.#job.cancel(id)
    }
    return obsolete.length > 0
  }

  /** Submits the unsent tasks. `assertUnchanged` throws if a shared file has changed since its digest was computed. */
  async send(assertUnchanged: () => void): Promise<void> {
    if (this.#unsent.length > 0) {
      this.#plan.assertMaySubmit()
      this.#job.assertKeepsAdmission()
      this.#job.explainNewJob()
      this.#record.saveAgent(this.#plan.status.node)
    }
    const uploads = this.#unsent.filter(({ length }) => length > MAX_INLINE_INPUT_BYTES)
    await assertInputsFitStorage(this.#client, uploads)
    const pending = new Set(this.#pending.flatMap(({ tasks }) => tasks))
    const fresh = this.#unsent.filter((task) => !pending.has(task))
    const { outputDir, okExit } = this.#plan.options
    const isOnlyCopy = ({ campaign, failure }: RunRecordEntry): boolean =>
      ignoreAcceptedExitCode(failure, okExit) === null && !this.#stored.has(campaign)
    // The agent is about to have the only copy of the results that this run removes from the folder.
    for (const id of new Set(fresh.map(({ name }) => this.#record.entries.get(name)?.campaign ?? '')))
      if (this.#stored.get(id)?.fetched) await this.#client.annotateCampaign(id, { fetched: false })
    reserveResultNames(fresh, this.#record, outputDir, this.#emit, isOnlyCopy)
    const sent: string[] = []
    const batches = [...this.#pending, ...splitIntoBatches(this.gate.prioritize(fresh))]
    if (batches.length > 1) {
      const text = `${formatCount(this.#unsent.length, 'task')} go in ${batches.length} parts. If this command ends before the last, repeat it to send the rest.`
      this.#emit(note('submitted', text))
    }
    let unsent = this.#unsent.length
    for (const batch of batches) {
      unsent -= batch.tasks.length
      sent.push(await this.#submit(batch, unsent, assertUnchanged))
      if (await this.#job.followCancellation(sent)) break
      if (sent.length === 1 && unsent > 0) await this.#job.giveHeadStart(sent[0] as string)
    }
    reportEarlierTasks(this.#tasks, this.#unsent.length, this.#record, this.#emit)
    const awaited = new Set(this.#awaited.keys())
    await this.#job.retire(awaited, this.#replaced)
    await warnAboutOtherCampaigns(
      this.#client,
      this.#emit,
      new Set([...awaited, ...this.#job.running.map(({ id }) => id)]),
    )
  }

  async #submit(
    { idempotencyKey, tasks }: Batch,
    unsent: number,
    assertUnchanged: () => void,
  ): Promise<string> {
    const { limits, options, status } = this.#plan
    const { memoryBytes, outputBytes, wallTime } = limits
    const common = {
      limits: { fuel: Number(limits.fuel), memoryBytes, outputBytes, wallTime },
      keepsPaths: true,
      runtime: RUNTIME_GENERATION,
      ...(this.#plan.isObserved && { isObserved: true }),
      verification: { f: options.f, engines: options.engines, assurance: options.assurance },
    }
    const entries = (
      state: Pick<RunRecordEntry, 'campaign' | 'idempotencyKey'>,
    ): [string, RunRecordEntry][] =>
      tasks.map(({ name, source, sourceDigest, row, insteadOf, key, conditions }, index) => [
        name,
        { source, sourceDigest, row, insteadOf, key, conditions, index, ...common, ...state },
      ])
    const beforeSubmit = (): void => {
      assertUnchanged()
      this.#record.save(entries({ campaign: '', idempotencyKey }), { flush: true })
    }
    const part = {
      job: { ...this.#job.labels, ...(unsent > 0 && { unsent }) },
      taskNames: tasks.map(({ name }) => name),
      ...(status.features?.includes('task-rows') && { taskRows: this.#plan.rowsOf(tasks) }),
      ...(this.#isHeld && { held: true }),
    }
    const isFirst = tasks.length + unsent === this.#unsent.length
    const sending = { status, idempotencyKey, beforeSubmit, part, estimated: isFirst ? this.#unsent : [] }
    const campaign = await sendCampaign(this.#client, this.#plan, tasks, this.#emit, sending)
    this.#record.save(entries({ campaign }))
    this.#job.id ??= campaign
    this.#awaited.set(campaign, new Map(tasks.map(({ name }, index) => [index, name])))
    this.#emit(
      note('submitted', `campaign ${campaign}: ${formatCount(tasks.length, 'task')}, f = ${options.f}`),
    )
    return campaign
  }

  async wait(): Promise<void> {
    if (this.#awaited.size === 0 || !this.#plan.nativeCheck.isDecisive) await this.#release()
    if (this.#awaited.size === 0) return
    const client = this.#client
    const awaited = toAwaitedCampaigns([...this.#awaited.keys()], this.#plan)
    const followAll = async (): Promise<void> => {
      this.#emit({ type: 'waiting', awaited })
      using _step = { [Symbol.dispose]: () => this.#emit({ type: 'step-ended' }) }
      await this.#release()
      await Promise.all([...this.#awaited].map(([id, names]) => this.#collector.follow(client, id, names)))
    }
    await using _warnings = reportVolunteerWarnings(client, this.#emit, this.#warnedIssuers)
    using _repairs = resendLostBlocks(client, awaited.ids, this.#plan, this.#tasks, this.#emit)
    await retryAcrossAgentRestarts(client, followAll, this.#emit)
    for (const [id, names] of this.#awaited) {
      if ([...names.values()].every((name) => this.#record.entries.get(name)?.failure !== undefined)) continue
      const overview = await retryAcrossAgentRestarts(client, () => client.overview(id), this.#emit)
      const own = overview.tasks.filter(({ index }) => names.has(index))
      for (const { index, failure } of own)
        if (failure) this.aborted.set(names.get(index) ?? '', failure.message)
      reportUndecided(own, names, awaited.context, this.#emit)
    }
  }

  /** Sends the tasks that lacked a Python package again, and waits for them. */
  async resendIncomplete(assertUnchanged: () => void): Promise<void> {
    const tasks = await this.#incomplete.take(this.#client, [...this.#awaited.keys()], this.#emit)
    if (tasks.length === 0) return
    this.#job.assertKeepsAdmission()
    this.#plan = { ...this.#plan, ...(await this.#plan.prepareWhole?.()) }
    for (const { name } of tasks) discardResult(this.#record, this.#plan.options.outputDir, name)
    this.#awaited.clear()
    for (const batch of splitIntoBatches(tasks)) await this.#submit(batch, 0, assertUnchanged)
    await this.wait()
  }

  /** Emits the failures and a summary, and without an output folder the outputs too. Returns whether all tasks succeeded. */
  async conclude(context: JobContext): Promise<boolean> {
    const { options } = this.#plan
    const { endings } = this.#collector
    const saveFiles = createFileSaver(context)
    for (const { name, job } of this.#tasks) {
      const ending = endings.get(name)
      if (ending === undefined) continue
      emitOutput(ending, this.#emit)
      saveFiles(ending, job.number)
    }
    const ended = this.#tasks.map((task) => ({
      name: task.name,
      failure: ignoreAcceptedExitCode(this.entryOf(task)?.failure, options.okExit),
      cpuTimeMs: this.entryOf(task)?.cpuTimeMs,
    }))
    const run = { ended, changed: this.changed, aborted: this.aborted }
    reportProblems(run, this.#plan, this.#collector, this.#emit)
    warnAboutChanges(this.changedFiles, this.#emit)
    await this.#plan.nativeCheck.conclude()
    await this.#job.markChecked(this.#tasks.map((task) => this.entryOf(task)?.campaign))
    const hasSuccess = ended.some(({ failure }) => failure === null)
    const confidence = await this.#job.summarize(
      this.#tasks.flatMap((task) => this.entryOf(task)?.campaign || []),
      { hasWarnings: this.#plan.nativeCheck.hasWarnings, hasSuccess },
    )
    if (confidence !== undefined) this.#emit(note('confidence', confidence))
    this.#emit(note('summary', formatSummary(run, options.outputDir)))
    return this.changed.size === 0 && ended.every(({ failure }) => failure === null)
  }

  /** The task's record entry, if it has the same program, arguments and input. With `retryFailed`, the same row or input file is enough. */
  entryOf(task: PlannedTask): RunRecordEntry | undefined {
    const entry = this.#record.entries.get(task.name)
    if (entry === undefined || task.isTaskOf(entry)) return entry
    if (task.hasNarrowIntegers(entry)) return undefined
    if (!this.#plan.options.retryFailed || entry.campaign === '' || entry.row !== task.row) return undefined
    // The digest of any other task also covers the script, which the fix may have changed.
    const isOneFile = task.job.label === '' && task.job.input.isFolder !== true
    return !isOneFile || entry.sourceDigest === task.sourceDigest ? entry : undefined
  }
}
