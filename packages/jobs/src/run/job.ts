import type { ControlClient } from '@askee/client'
import { INVITATION_LIMITS } from '@askee/consent/terms'
import { errorCode, errorText } from '@askee/core'
import { HOUR, MIB } from '@askee/core/units'
import {
  DEFAULT_LIMIT_OPTIONS,
  DEFAULT_MEMORY_AND_TIME,
  MAX_MEMORY_MB,
  MAX_OUTPUT_KB,
  type MemoryAndTimeLimits,
  toExecutionLimits,
} from '../campaign/limits.ts'
import { limitToDeclaredMemory, readCheckerModule } from '../campaign/send.ts'
import { assertWithinInvitationLimits, type CampaignTerms, resolveCampaignTerms } from '../campaign/terms.ts'
import { usageError } from '../errors.ts'
import { note, warning } from '../events.ts'
import { type RunOptions, selectAssuranceLevel } from '../options.ts'
import type { PlannedJob } from '../planning/plan.ts'
import { prepareModule } from '../program/prepare.ts'
import { type MeshRunPlan, runOnMesh } from './mesh.ts'

/** The memory and time limits that a new invitation asks for by default. */
const DEFAULT_INVITATION_LIMITS: MemoryAndTimeLimits = {
  memoryBytes: INVITATION_LIMITS.ramMbMax * MIB,
  timeMs: INVITATION_LIMITS.maxDurationHours * HOUR,
}
/** The longest deadline that agents of earlier versions accept for every kind of work. */
const LEGACY_DEADLINE_MINUTES = 480

/**
 * Runs a job on this machine, in the sandbox that volunteers use.
 * @param signal aborting it kills the running task, and the promise rejects
 * @returns 0, or the exit code of the first task that failed; 1 if that task has none
 */
export async function runJobLocally(job: PlannedJob, signal?: AbortSignal): Promise<number> {
  const { runLocally } = await import('./local.ts')
  const prepared = await prepare(job, job.options, DEFAULT_INVITATION_LIMITS)
  return runLocally({ ...prepared, shared: job.shared, signal }, job.invocation, job.definitions, job.context)
}

/**
 * Runs a job on volunteers' machines, through the agent behind `client`. With an output folder, it resumes an earlier run.
 * @returns whether every task has a successful result
 */
export async function runJobOnMesh(job: PlannedJob, client: ControlClient): Promise<boolean> {
  const { program, shared, invocation, definitions, options, context } = job
  const work = await resolveCampaignTerms(client, options)
  const checker = await readCheckerModule(options, context.emit)
  const runWith = async (given: RunOptions, defaults: MemoryAndTimeLimits, areCeilings: boolean) => {
    const prepared = await prepare(job, given, defaults)
    assertWithinInvitationLimits(work, prepared.limits)
    const plan = { ...prepared, program, shared, work, checker, areCeilings }
    return runOnMesh(client, plan, invocation, definitions, context)
  }
  try {
    return await runWith(options, await defaultLimits(work), true)
  } catch (error) {
    if (shared !== undefined && errorCode(error) === 'control/not-found')
      throw usageError('the agent runs an older version, which cannot share files. Restart it: askee agent')
    if (!/unrecognized key|"strict"\|"adaptive"/i.test(errorText(error))) throw error
    const text = 'the agent runs an older version, so the default limits are lower. Restart it: askee agent'
    context.emit(warning('agent-outdated', text))
    const deadlineMinutes = options.deadlineMinutes ?? LEGACY_DEADLINE_MINUTES
    const assurance = options.assurance === 'audited' ? 'strict' : options.assurance
    const { referee: _, refereeBudget: __, ...known } = options
    return runWith({ ...known, deadlineMinutes, assurance }, DEFAULT_MEMORY_AND_TIME, false)
  }
}

/** Returns the default memory and time limits: those of the invitation, capped at the maximum for this kind of task. */
async function defaultLimits({ invited, kind }: CampaignTerms): Promise<MemoryAndTimeLimits> {
  if (invited === undefined) return DEFAULT_INVITATION_LIMITS
  const memoryBytes = Math.min(invited.memoryBytes, MAX_MEMORY_MB * MIB)
  // Every kind allows the usual time, and loading the package is slow.
  if (invited.timeMs <= DEFAULT_INVITATION_LIMITS.timeMs) return { memoryBytes, timeMs: invited.timeMs }
  const { MAX_DURATION_BY_KIND } = await import('@askee/compute')
  return { memoryBytes, timeMs: Math.min(invited.timeMs, MAX_DURATION_BY_KIND[kind]) }
}

/** Converts the program into an instrumented task module, and determines the limits with which its tasks run. */
async function prepare(
  { source, shared, context: { emit } }: PlannedJob,
  options: RunOptions,
  defaults: MemoryAndTimeLimits,
): Promise<Pick<MeshRunPlan, 'task' | 'limits' | 'options'>> {
  const { path: program, module, isPlain, isInterpreter } = source
  const isShared = shared !== undefined
  // Adaptive campaigns rely on a single volunteer only for outputs up to this size.
  // Volunteers that take shared data take large outputs too.
  const usualKb =
    options.assurance === 'adaptive' ? DEFAULT_LIMIT_OPTIONS.outputKb : isShared ? MAX_OUTPUT_KB : undefined
  const outputKb = options.outputKb ?? usualKb
  const limits = toExecutionLimits({ ...options, outputKb }, defaults)
  const isChecked = selectAssuranceLevel(options) === 'checked'
  const form = { input: isChecked ? 'plain' : 'described', stack: 'deep', shared: isShared } as const
  let prepared = await prepareModule(program, module, { ...form, memoryBytes: limits.memoryBytes }, emit)
  const { memoryBytes } = DEFAULT_MEMORY_AND_TIME
  if (prepared.kind === 'task' && options.memoryMb === undefined && limits.memoryBytes > memoryBytes) {
    // Volunteers of earlier versions must allow all the memory of a module that is no WASI program. It keeps the larger
    // limit only if it declares that it needs it.
    prepared = await prepareModule(program, module, { ...form, memoryBytes }, emit).catch(() => prepared)
  }
  // A checker sees only the standard input and output.
  const task = isChecked ? { ...prepared, kind: 'task' as const } : prepared
  if (task.kind === 'task' && !isPlain) {
    const why =
      prepared.kind === 'task'
        ? `${program} is not a WASI program`
        : 'only standard input and output are checked'
    throw usageError(`${why}: leave out arguments and --files, --env, --params and --sweep`)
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
  return { task, limits: limitToDeclaredMemory(task.admission, limits), options }
}
