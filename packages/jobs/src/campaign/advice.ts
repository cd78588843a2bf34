import {
  type CampaignOverviewView,
  type Phrase,
  type TaskFailureView,
  taskFailureSchema,
} from '@askee/client'
import { escapeTerminalText, formatCount, formatCpuTime, formatDuration } from '@askee/core/text'
import { MIB } from '@askee/core/units'
import type { ExecutionLimits } from '@askee/sandbox'
import type { TrapCode } from '@askee/wasm'
import { option, phrase, withFlags } from '../phrase.ts'
import { MAX_MEMORY_MB, MAX_OUTPUT_KB, MAX_TASK_TIME, type MemoryAndTimeLimits } from './limits.ts'
import { describeProblem } from './problems.ts'

/** Optional details of a failed task, which make the advice more specific. */
export interface FailureAdviceContext {
  readonly limits?: Partial<ExecutionLimits> | undefined
  /** The highest memory and time limits that the researcher's invitations ask for. */
  readonly invited?: MemoryAndTimeLimits | undefined
  readonly cpuTimeMs?: number | undefined
  /** Whether the task is known to have the deepest stack, as every task of `askee run` does. */
  readonly hasDeepStack?: boolean
}

const CHECKPOINT_REMEDIES = [
  ['consent/storage', ' Invite volunteers with a higher --storage-gb.'],
  ['blocks/full', ' Your agent or a volunteer needs a higher --storage-gb.'],
  ['checkpoint/disk', ' A volunteer could not write to its disk.'],
  ['checkpoint/memory', ' A volunteer had too little free memory to save the task.'],
] as const
/** The codes of the cause `engine` that have advice of their own. */
const ENGINE_CODES = [
  'start',
  'pass-thread',
  'pass-time',
  'child-died',
  'engine',
  'shared-data',
  'browser-limit',
].map((name) => `fault/${name}`)
const CRASHED = 'This is a bug in the program, or in how it handles this input.'

/** Returns an explanation of each trap for the program's author, with the option that may fix it. */
function trapExplanations(context: FailureAdviceContext): Record<TrapCode, Phrase> {
  const { limits: { fuel, outputBytes, memoryBytes } = {}, cpuTimeMs } = context
  const after = cpuTimeMs === undefined ? '' : `, after ${formatCpuTime(cpuTimeMs)} of CPU time`
  // The next power of ten that is at least ten times as much.
  const moreFuel = fuel === undefined ? undefined : `1e${Math.min(18, String(fuel - 1n).length + 1)}`
  return {
    'out-of-fuel': phrase`it reached its limit of computation before it finished${after}. Allow more work with ${option('fuel', moreFuel)}, or limit its time instead: ${option('time', '1h')}.`,
    'output-too-large':
      outputBytes === MAX_OUTPUT_KB * 1024
        ? phrase`it exceeded the output limit. ${MAX_OUTPUT_KB / 1024} MiB is the maximum: split its input.`
        : phrase`it exceeded the output limit${outputBytes === undefined ? '' : ` of ${Math.floor(outputBytes / 1024)} KiB`}. Allow more with ${option('output-kb', MAX_OUTPUT_KB)}.`,
    'stack-overflow': phrase`its calls were nested too deeply. If its recursion is not endless, use a loop: askee help researchers/programs#stack-overflows.${context.hasDeepStack ? '' : ' With askee submit or askee simulate, --deep-stack allows eight times the depth.'}`,
    unreachable: phrase`it stopped itself: a failed assertion, abort, a panic, an exit code other than 0, or no memory left${memoryBytes === undefined ? phrase` (${option('memory-mb')}).` : phrase`. Its standard error usually says which. Only if it ran out of memory: ${adviseOnMemory(context)}`}`,
    'memory-out-of-bounds': phrase`it read or wrote outside of its memory. ${CRASHED} If it has large local variables in C or C++, link it with -Wl,--stack-first,-z,stack-size=8388608. It may also have run out of memory without checking: ${adviseOnMemory(context)}`,
    'table-out-of-bounds': phrase`it called a function that does not exist. ${CRASHED}`,
    'indirect-call-mismatch': phrase`it called a function of the wrong type through a pointer. ${CRASHED}`,
    'divide-by-zero': phrase`it divided an integer by zero. ${CRASHED}`,
    'integer-overflow': phrase`a division had a result too large for its type. ${CRASHED}`,
    'invalid-conversion': phrase`it converted NaN or an out-of-range float to an integer. ${CRASHED}`,
  }
}

/** Whether a task's failure is a trap that has a place in the program, unlike one at a limit. */
export function isCrash(failure: string | null | undefined): boolean {
  const isLimit = failure === 'out-of-fuel' || failure === 'output-too-large'
  return !isLimit && Object.hasOwn(trapExplanations({}), failure ?? '')
}

/** Explains the traps, with one phrase for each distinct trap code. */
export function listTrapAdvice(traps: readonly (string | null)[], context: FailureAdviceContext): Phrase[] {
  const known = Object.entries(trapExplanations(context))
  return known.filter(([trap]) => traps.includes(trap)).map(([trap, text]) => phrase`${trap}: ${text}`)
}

/** {@link listTrapAdvice} as lines for the command line. */
export function explainTraps(
  traps: readonly (string | null)[],
  context: FailureAdviceContext = {},
): string[] {
  return listTrapAdvice(traps, context).map(withFlags)
}

/** Advises how to raise a task's memory limit. */
export function adviseOnMemory({ limits, invited }: FailureAdviceContext): Phrase {
  if (limits?.memoryBytes === undefined) return phrase`Allow more memory with ${option('memory-mb')}.`
  const had = Math.ceil(limits.memoryBytes / MIB)
  if (had >= MAX_MEMORY_MB) return phrase`It had ${had} MiB, which is the maximum.`
  const allowed = invited === undefined ? Infinity : invited.memoryBytes / MIB
  const more = Math.min(2 * had, MAX_MEMORY_MB)
  return allowed > had
    ? phrase`It had ${had} MiB; to allow more: ${option('memory-mb', Math.min(more, allowed))}.`
    : phrase`It had ${had} MiB, all that your invitation asks for; to allow more, invite volunteers with --ram-mb ${more}.`
}

/** Advises how to raise a task's CPU time limit. */
export function adviseOnTime({ limits, invited, cpuTimeMs }: FailureAdviceContext): Phrase {
  const had = limits?.wallTime ?? cpuTimeMs
  if (had === undefined) return phrase`Allow more time with ${option('time')}.`
  const text = `It had ${formatDuration(had)} of CPU time`
  if (had >= MAX_TASK_TIME) return phrase`${text}, which is the maximum: split its input.`
  const allowed = invited?.timeMs ?? Infinity
  const more = Math.min(Math.max(2 * had, 60_000), MAX_TASK_TIME)
  return allowed > had
    ? phrase`${text}; to allow more: ${option('time', formatDuration(Math.min(more, allowed)))}.`
    : phrase`${text}, all that your invitation asks for: split its input, or invite volunteers with --task-hours ${Math.ceil(more / 3_600_000)}.`
}

/** Suggests a remedy for a task that volunteers could not compute. */
export function adviseOnFailure(
  { cause, code, cpuTimeMs }: Pick<TaskFailureView, 'cause' | 'code' | 'cpuTimeMs'>,
  context: FailureAdviceContext = {},
): Phrase {
  switch (cause) {
    case 'time':
      return adviseOnTime({ ...context, cpuTimeMs })
    case 'memory':
      return adviseOnMemory(context)
    case 'volunteer-time':
      return phrase`It needs a volunteer who allows longer tasks (--task-hours of the consent), or a smaller input.`
    case 'volunteer-memory':
      return phrase`It needs a volunteer who allows more memory (--ram-mb of the consent), or a smaller input.`
    case 'module':
      return phrase`${describeProblem('fault/module')[1]}`
    case 'engine':
      return phrase`${describeProblem(code)[1]}`
  }
}

/** Returns the advice for each trap, each cause of a failure and some of its codes, for a client that cannot choose the stack's depth. */
export function listAdvice(context: FailureAdviceContext): Record<string, Phrase> {
  const causes = taskFailureSchema.shape.cause.options
  const traps = trapExplanations({ ...context, hasDeepStack: true })
  return {
    ...traps,
    'stack-overflow': phrase`stack overflow: ${traps['stack-overflow']}`,
    ...Object.fromEntries(causes.map((cause) => [cause, adviseOnFailure({ cause, code: '' }, context)])),
    ...Object.fromEntries(ENGINE_CODES.map((code) => [code, adviseOnFailure({ cause: 'engine', code })])),
  }
}

/** Formats why volunteers could not compute a task, followed by a remedy. */
export function formatTaskFailure(failure: TaskFailureView, context?: FailureAdviceContext): string {
  return `${escapeTerminalText(failure.message)}. ${withFlags(adviseOnFailure(failure, context))}`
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
    const advice = failure === undefined ? '' : `. ${withFlags(adviseOnFailure(failure, context))}`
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
