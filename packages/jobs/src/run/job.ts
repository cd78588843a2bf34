import { existsSync } from 'node:fs'
import { errorCode, toFileError } from '@askee/core'
import { MIB } from '@askee/core/units'
import type { ExecutionLimits } from '@askee/sandbox'
import { resolveLimits } from '../campaign/defaults.ts'
import { prepareWithinLimits } from '../campaign/plan.ts'
import { readCheckerModule } from '../campaign/send.ts'
import { assertWithinInvitationLimits, type CampaignTerms, resolveCampaignTerms } from '../campaign/terms.ts'
import { NativeCheck } from '../comparison/check.ts'
import { usageError } from '../errors.ts'
import { note } from '../events.ts'
import type { JobHost } from '../host.ts'
import { type RunOptions, selectAssuranceLevel } from '../options.ts'
import type { PlannedJob } from '../planning/plan.ts'
import { prepareModule } from '../program/prepare.ts'
import { usesSmallRuntime } from '../python/packages.ts'
import { isDefaultRuntime } from '../python/runtime.ts'
import { RunRecord } from '../results/record.ts'
import { type MeshRunPlan, runOnMesh } from './mesh.ts'

/**
 * Runs a job on this machine, in the sandbox that volunteers use.
 * @param signal aborting it kills the running task, and the promise rejects
 * @returns 0, or the exit code of the first task that failed; 1 if that task has none
 */
export async function runJobLocally(job: PlannedJob, signal?: AbortSignal): Promise<number> {
  await using nativeCheck = new NativeCheck(job)
  const { runLocally } = await import('./local.ts')
  const prepared = await prepare(job, job.options, await resolveLimits(job.options))
  const { shared, keyedShared, isObserved, isPythonScript, omitted = [] } = job
  const prepareWhole = usesSmallRuntime(omitted)
    ? async () => (await prepare({ ...job, omitted: [] }, job.options, prepared.limits)).task
    : undefined
  const compiled = isDefaultRuntime(job.source.path) ? undefined : job.source.module
  const exitCode = await runLocally(
    {
      ...prepared,
      prepareWhole,
      compiled,
      nativeCheck,
      shared,
      keyedShared,
      isObserved,
      isPythonScript,
      signal,
    },
    job.invocation,
    job.definitions,
    job.context,
  ).catch(nameOutputFolder(job.options))
  await job.destinations?.sync()
  return exitCode || Number(job.destinations?.isComplete === false)
}

/**
 * Runs a job on volunteers' machines, through the agent behind `client`. With an output folder, it resumes an earlier run.
 * @returns whether every task has a successful result
 */
export async function runJobOnMesh(job: PlannedJob, client: JobHost): Promise<boolean> {
  const { program, shared, invocation, definitions, context } = job
  const { emit } = context
  await using nativeCheck = new NativeCheck(job)
  const status = await client.status(undefined, 0)
  const { work, refusal } = await resolveTerms(client, job.options)
  const { options } = job
  const limits = await resolveLimits(options, work)
  const checker = await readCheckerModule(options, emit)
  const prepared = await prepare(job, options, limits)
  const assertMaySubmit = (): void => {
    if (refusal !== undefined) throw refusal
    assertWithinInvitationLimits(work, prepared.limits)
  }
  if (options.outputDir === undefined || !existsSync(options.outputDir)) assertMaySubmit()
  const prepareWhole = async () => {
    assertMaySubmit()
    const { task } = await prepare({ ...job, omitted: [] }, options, limits)
    return { task, trimShared: async () => job.trimShared?.([]) }
  }
  const plan = {
    ...prepared,
    program,
    shared,
    trimShared: job.trimShared,
    keyedShared: job.keyedShared,
    libraryBytes: job.runtimeBytes && job.runtimeBytes - job.source.module.byteLength,
    isObserved: job.isObserved,
    isPythonScript: job.isPythonScript,
    work,
    checker,
    areCeilings: true,
    nativeCheck,
    status,
    assertMaySubmit,
    prepareWhole: job.omitted?.length && refusal === undefined ? prepareWhole : undefined,
  }
  const isSuccess = await runOnMesh(client, plan, invocation, definitions, context).catch(
    nameOutputFolder(options),
  )
  await job.destinations?.sync()
  return isSuccess && job.destinations?.isComplete !== false
}

/** A write to an open file fails without its path, so the user would not know which disk is full. */
function nameOutputFolder({ outputDir }: RunOptions): (error: unknown) => never {
  return (error) => {
    const { code, path } = (error ?? {}) as NodeJS.ErrnoException
    const isUnnamed = (code === 'ENOSPC' || code === 'EDQUOT') && path === undefined
    throw (isUnnamed && outputDir !== undefined && toFileError(error, outputDir)) || error
  }
}

/**
 * Determines the job's terms. Without a fitting invitation, they are those of the output folder's last campaign, and `refusal`
 * is the error for a run that has to submit something.
 */
async function resolveTerms(
  client: JobHost,
  options: RunOptions,
): Promise<{ work: CampaignTerms; refusal?: unknown }> {
  try {
    return { work: await resolveCampaignTerms(client, options) }
  } catch (refusal) {
    if (errorCode(refusal) !== 'cli/usage' || options.outputDir === undefined) throw refusal
    const last = [...RunRecord.read(options.outputDir).values()].findLast(({ key }) => key !== '')
    if (last === undefined) throw refusal
    const { purpose = '' } =
      (await client.campaigns([last.campaign])).find(({ id }) => id === last.campaign) ?? {}
    const invited = last.limits && { memoryBytes: last.limits.memoryBytes, timeMs: last.limits.wallTime }
    return {
      work: { purpose, kind: options.kind ?? 'scientific-compute', ...(invited && { invited }) },
      refusal,
    }
  }
}

/** Converts the program into an instrumented task module, and determines the limits with which its tasks run. */
async function prepare(
  { source, shared, omitted, context: { emit, initialMemoryMb } }: PlannedJob,
  options: RunOptions,
  wanted: ExecutionLimits,
): Promise<Pick<MeshRunPlan, 'task' | 'limits' | 'options'>> {
  const { path: program, module, isPlain, isInterpreter } = source
  const isShared = shared !== undefined
  const isChecked = selectAssuranceLevel(options) === 'checked'
  const form = { input: isChecked ? 'plain' : 'described', stack: 'deep', shared: isShared } as const
  // An interpreter's search for its own modules would drown the paths of its script.
  const observed = !isInterpreter && { isObserved: true }
  const python = { omitted, ...(initialMemoryMb && { initialMemoryBytes: initialMemoryMb * MIB }) }
  const { task: prepared, limits } = await prepareWithinLimits(
    (memoryBytes) => prepareModule(program, module, { ...form, ...python, ...observed, memoryBytes }, emit),
    { limits: wanted, options },
  )
  // A checker sees only the standard input and output.
  const task = isChecked ? { ...prepared, kind: 'task' as const } : prepared
  if (task.kind === 'task' && !isPlain) {
    const why =
      prepared.kind === 'task'
        ? `${program} is not a WASI program`
        : 'only standard input and output are checked'
    throw usageError(`${why}: leave out arguments and --files, --env, --return, --params and --sweep`)
  }
  if (task.kind === 'task' && options.okExit !== undefined)
    throw usageError('--ok-exit needs a WASI program and no checker: other tasks report no exit code')
  // Every interpreter imports them, whatever its script does.
  if (task.networkFunctions.length > 0 && !isInterpreter) {
    emit(
      note(
        'no-network',
        `${program} can use a network (${task.networkFunctions.join(', ')}); as a task it has no network access`,
      ),
    )
  }
  return { task, limits, options }
}
