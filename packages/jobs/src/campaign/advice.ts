import { type CampaignOverviewView, type TaskFailureView, taskFailureSchema } from '@askee/client'
import { escapeTerminalText, formatCount, formatCpuTime, formatDuration } from '@askee/core/text'
import { MIB } from '@askee/core/units'
import type { ExecutionLimits } from '@askee/sandbox'
import type { TrapCode } from '@askee/wasm'
import { MAX_MEMORY_MB, MAX_OUTPUT_KB, MAX_TASK_TIME, type MemoryAndTimeLimits } from './limits.ts'

/** Optional details of a failed task, which make the advice more specific. */
export interface FailureAdviceContext {
  readonly limits?: Partial<ExecutionLimits> | undefined
  /** The highest memory and time limits that the researcher's invitations ask for. */
  readonly invited?: MemoryAndTimeLimits | undefined
  readonly cpuTimeMs?: number | undefined
}

const CHECKPOINT_REMEDIES = [
  ['consent/storage', ' Invite volunteers with a higher --storage-gb.'],
  ['blocks/full', ' Your agent or a volunteer needs a higher --storage-gb.'],
  ['checkpoint/disk', ' A volunteer could not write to its disk.'],
  ['checkpoint/memory', ' A volunteer had too little free memory to save the task.'],
] as const
const CRASHED = 'This is a bug in the program, or in how it handles this input.'

/** Returns an explanation of each trap for the program's author, with the option that may fix it. */
function trapExplanations(context: FailureAdviceContext): Record<TrapCode, string> {
  const { limits: { fuel, outputBytes, memoryBytes } = {}, cpuTimeMs } = context
  const after = cpuTimeMs === undefined ? '' : `, after ${formatCpuTime(cpuTimeMs)} of CPU time`
  // The next power of ten that is at least ten times as much.
  const moreFuel = fuel === undefined ? '' : ` 1e${Math.min(18, String(fuel - 1n).length + 1)}`
  return {
    'out-of-fuel': `it ran out of fuel before it finished${after}. Allow more work with --fuel${moreFuel}, or limit its time instead: --time 1h.`,
    'output-too-large':
      outputBytes === MAX_OUTPUT_KB * 1024
        ? `it exceeded the output limit. ${MAX_OUTPUT_KB / 1024} MiB is the maximum: split its input.`
        : `it exceeded the output limit${outputBytes === undefined ? '' : ` of ${Math.floor(outputBytes / 1024)} KiB`}. Allow more with --output-kb ${MAX_OUTPUT_KB}.`,
    'stack-overflow':
      'its call stack grew too deep. --deep-stack allows eight times the depth, and askee run always does. If that is not enough, use a loop.',
    unreachable: `it stopped itself: a failed assertion, abort, a panic, an exit code other than 0, or no memory left${memoryBytes === undefined ? ' (--memory-mb).' : `. Its standard error usually says which. Only if it ran out of memory: ${formatMemoryLimitAdvice(context)}`}`,
    'memory-out-of-bounds': `it read or wrote outside of its memory. ${CRASHED} If it has large local variables in C or C++, link it with -Wl,--stack-first,-z,stack-size=8388608. It may also have run out of memory without checking: ${formatMemoryLimitAdvice(context)}`,
    'table-out-of-bounds': `it called a function that does not exist. ${CRASHED}`,
    'indirect-call-mismatch': `it called a function of the wrong type through a pointer. ${CRASHED}`,
    'divide-by-zero': `it divided an integer by zero. ${CRASHED}`,
    'integer-overflow': `a division had a result too large for its type. ${CRASHED}`,
    'invalid-conversion': `it converted NaN or an out-of-range float to an integer. ${CRASHED}`,
  }
}

/** Explains the traps, with one line for each distinct trap code. */
export function explainTraps(
  traps: readonly (string | null)[],
  context: FailureAdviceContext = {},
): string[] {
  const known = Object.entries(trapExplanations(context))
  return known.filter(([trap]) => traps.includes(trap)).map(([trap, text]) => `${trap}: ${text}`)
}

/** Advises how to raise a task's memory limit. */
export function formatMemoryLimitAdvice({ limits, invited }: FailureAdviceContext): string {
  if (limits?.memoryBytes === undefined) return 'Allow more memory with --memory-mb.'
  const had = Math.ceil(limits.memoryBytes / MIB)
  if (had >= MAX_MEMORY_MB) return `It had ${had} MiB, which is the maximum.`
  const allowed = invited === undefined ? Infinity : invited.memoryBytes / MIB
  const more = Math.min(2 * had, MAX_MEMORY_MB)
  return allowed > had
    ? `It had ${had} MiB; to allow more: --memory-mb ${Math.min(more, allowed)}.`
    : `It had ${had} MiB, all that your invitation asks for; to allow more, invite volunteers with --ram-mb ${more}.`
}

/** Advises how to raise a task's CPU time limit. */
export function formatTimeLimitAdvice({ limits, invited, cpuTimeMs }: FailureAdviceContext): string {
  const had = limits?.wallTime ?? cpuTimeMs
  if (had === undefined) return 'Allow more time with --time.'
  const text = `It had ${formatDuration(had)} of CPU time`
  if (had >= MAX_TASK_TIME) return `${text}, which is the maximum: split its input.`
  const allowed = invited?.timeMs ?? Infinity
  const more = Math.min(Math.max(2 * had, 60_000), MAX_TASK_TIME)
  return allowed > had
    ? `${text}; to allow more: --time ${formatDuration(Math.min(more, allowed))}.`
    : `${text}, all that your invitation asks for: split its input, or invite volunteers with --task-hours ${Math.ceil(more / 3_600_000)}.`
}

/** Suggests a remedy for a task that volunteers could not compute. */
export function formatFailureAdvice(
  { cause, cpuTimeMs }: Pick<TaskFailureView, 'cause' | 'cpuTimeMs'>,
  context: FailureAdviceContext = {},
): string {
  switch (cause) {
    case 'time':
      return formatTimeLimitAdvice({ ...context, cpuTimeMs })
    case 'memory':
      return formatMemoryLimitAdvice(context)
    case 'volunteer-time':
      return 'It needs a volunteer who allows longer tasks (--task-hours of the consent), or a smaller input.'
    case 'volunteer-memory':
      return 'It needs a volunteer who allows more memory (--ram-mb of the consent), or a smaller input.'
    case 'module':
      return 'Check the program with askee wasm check; the volunteers may need a newer version of Askee.'
    case 'engine':
      return 'Try the program on this machine with askee run --local.'
  }
}

/** Returns the advice for each trap and each cause of a failure, for a client that cannot choose the stack's depth. */
export function listAdvice(context: FailureAdviceContext): Record<string, string> {
  const causes = taskFailureSchema.shape.cause.options
  return {
    ...trapExplanations(context),
    'stack-overflow': 'stack overflow: its calls were nested too deeply. Use a loop.',
    ...Object.fromEntries(causes.map((cause) => [cause, formatFailureAdvice({ cause }, context)])),
  }
}

/** Formats why volunteers could not compute a task, followed by a remedy. */
export function formatTaskFailure(failure: TaskFailureView, context?: FailureAdviceContext): string {
  return `${escapeTerminalText(failure.message)}. ${formatFailureAdvice(failure, context)}`
}

/** Formats a campaign's lost progress and its failed checkpoints, with one line for each. */
export function formatLostWork(lost: CampaignOverviewView['lost']): string[] {
  if (lost === undefined) return []
  const { replicas, cpuTimeMs, checkpoints, checkpointCode: code = '' } = lost
  const lines: string[] = []
  if (replicas > 0)
    lines.push(
      `${formatCount(replicas, 'interruption')} at volunteers cost ${formatCpuTime(cpuTimeMs)} of CPU time. Such work is repeated, and is not a failure.`,
    )
  if (checkpoints > 0) {
    const remedy = CHECKPOINT_REMEDIES.find(([prefix]) => code.startsWith(prefix))?.[1] ?? ''
    lines.push(
      `${formatCount(checkpoints, 'checkpoint')} failed (${escapeTerminalText(code)}), so an interruption loses more work.${remedy}`,
    )
  }
  return lines
}

/** Formats the reasons why tasks are undecided, with one line and a remedy for each distinct reason. */
export function formatUndecidedReasons(
  tasks: readonly Pick<CampaignOverviewView['tasks'][number], 'index' | 'reason' | 'failure'>[],
  context?: FailureAdviceContext,
  nameOf?: (index: number) => string,
): string[] {
  const byReason = Map.groupBy(
    tasks.filter(({ reason }) => reason !== null),
    ({ reason }) => reason as string,
  )
  return [...byReason].map(([reason, stopped]) => {
    const failure = stopped.find((task) => task.failure !== undefined)?.failure
    const advice = failure === undefined ? '' : `. ${formatFailureAdvice(failure, context)}`
    return `\n${formatCount(stopped.length, 'task')} undecided (${formatTaskList(stopped, nameOf)}): ${escapeTerminalText(reason)}${advice}`
  })
}

/** Lists the first few tasks, by name or index. */
export function formatTaskList(
  tasks: readonly { readonly index: number }[],
  nameOf: (index: number) => string = String,
): string {
  const names = tasks.slice(0, 8).map(({ index }) => nameOf(index))
  return names.join(', ') + (tasks.length > 8 ? ' …' : '')
}
