/** Advice on programs that have failed. Every entrance shows these phrases. */
import type { CampaignOverviewView, Phrase } from '@askee/client'
import type { Fuel } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { adviseOnMemory, type FailureAdviceContext, listTrapAdvice } from '../campaign/advice.ts'
import { resolveCampaignTerms } from '../campaign/terms.ts'
import type { JobHost } from '../host.ts'
import { phrase, withFlags } from '../phrase.ts'
import { adviseOnFormats } from '../python/limits.ts'
import { adviseOnUnsupported } from '../python/unsupported.ts'

/** How much of the end of a program's error output the advice needs. */
export const STDERR_TAIL_BYTES = 4096
/** The error output of further failed tasks is not read. */
export const MAX_EXAMINED_FAILURES = 100

/** Matches the messages that language runtimes print when an allocation fails. */
const OUT_OF_MEMORY = /out of memory|MemoryError|bad_alloc|cannot allocate|allocation .*failed/i
/** The message of a program from `askee cc`, as packages/toolchain/src/checks writes it. */
const C_OVERFLOW = /askee: (.{1,500})\. In a task, .*-fno-long-checks\.\n$/
const RUST_OVERFLOW = /panicked at (.{1,500}):\n(attempt to [\w ]+ with overflow)\n/

export interface FailedTask {
  /** A trap, or `exit code N`. */
  readonly failure: string
  readonly cpuTimeMs?: number | undefined
  /** The end of its error output; undefined if that was not read. */
  readonly stderr?: Uint8Array | undefined
}

/** Returns each distinct piece of advice once. */
export function adviseOnFailedTasks(tasks: readonly FailedTask[], context: FailureAdviceContext): Phrase[] {
  const advice = Map.groupBy(tasks, ({ failure }) => failure)
    .entries()
    .flatMap(([failure, group]) => {
      const examined = group.filter(({ stderr }) => stderr !== undefined)
      const isExplained = examined.length > 0 && examined.every(findOverflow)
      const cpuTimeMs = group.reduce((most, task) => Math.max(most, task.cpuTimeMs ?? 0), 0) || undefined
      return [
        ...(isExplained ? [] : listTrapAdvice([failure], { ...context, cpuTimeMs })),
        ...examined.flatMap((task) => adviseOnErrorOutput(task, context)),
      ]
    })
  return [...new Map(advice.map((one) => [withFlags(one), one])).values()]
}

function adviseOnErrorOutput(task: FailedTask, context: FailureAdviceContext): Phrase[] {
  const { failure, stderr = new Uint8Array() } = task
  const lacksMemory = failure.startsWith('exit code') && OUT_OF_MEMORY.test(tailOf(stderr))
  return [
    findOverflow(task)?.advice,
    lacksMemory ? phrase`The program reports a lack of memory. ${adviseOnMemory(context)}` : undefined,
    adviseOnFormats(stderr),
    adviseOnUnsupported(stderr),
  ].flatMap((advice) => (advice === undefined ? [] : [phrase`${advice}`]))
}

/** Recognizes a task that stopped because an integer exceeded the 32 bits that it has only in a task. `cause` says where. */
export function findOverflow({ failure, stderr }: FailedTask): { cause: string; advice: string } | undefined {
  if (failure !== 'unreachable' || stderr === undefined) return undefined
  const text = tailOf(stderr)
  const [, cause] = C_OVERFLOW.exec(text) ?? []
  if (cause !== undefined)
    return {
      cause: escapeTerminalText(cause),
      advice:
        'The task stopped because long has 32 bits in a task. Use int64_t, or see askee help researchers/compiling#when-a-long-overflows',
    }
  const [, place, attempt] = RUST_OVERFLOW.exec(text) ?? []
  if (place === undefined) return undefined
  return {
    cause: escapeTerminalText(`${attempt} at ${place}`),
    advice:
      'An integer overflowed. In a task, usize and isize have 32 bits: use u64 or i64. To wrap on purpose, use a method such as wrapping_add.',
  }
}

function tailOf(stderr: Uint8Array): string {
  return Buffer.from(stderr.subarray(-STDERR_TAIL_BYTES)).toString()
}

/** The limits of a campaign that somebody else has sent, and those that the invitations allow now. */
export async function readAdviceContext(
  host: Pick<JobHost, 'invitations'>,
  { purpose, kind, resources, job }: Pick<CampaignOverviewView, 'purpose' | 'kind' | 'resources' | 'job'>,
): Promise<FailureAdviceContext> {
  const { invited } = await resolveCampaignTerms(host, { purpose, kind })
  const limits = resources && {
    ...resources,
    fuel: BigInt(resources.fuel) as Fuel,
    wallTime: resources.wallTimeMs,
  }
  return { limits, invited, hasDeepStack: job?.format === 'program' }
}
