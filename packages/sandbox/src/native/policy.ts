import { AskeeError } from '@askee/core'
import { MIB } from '@askee/core/units'
import type { ContainmentTier, ExecutionRequest } from '../executor.ts'
import { engineMemoryAllowance, runnerMemoryLimit } from '../memory-limit.ts'

/** The warden's default memory limit for compiling (`compile-memory-bytes`). */
const MAX_COMPILE_BYTES = 1024 * MIB
/** CPU seconds allowed for compiling: a base amount, plus an amount for each MiB of the module. */
const COMPILE_SECONDS = 30
const COMPILE_SECONDS_PER_MIB = 15
const CACHE_LINE = 'cache-'

export interface WardenPolicyInit {
  readonly tier: ContainmentTier
  /** The lines of the warden's policy that are specific to the engine. */
  readonly engine: readonly string[]
  /** Memory in bytes for the engine, in addition to the task's own. */
  readonly overheadBytes: number
  readonly cgroup?: string | undefined
  readonly priority?: 'idle' | 'normal' | undefined
}

/**
 * Returns the lines of the warden's policy that all tasks of this executor share. These lines alone are a complete policy for a
 * warden that runs no task.
 * @throws AskeeError `sandbox/policy` if a path or name contains a line break
 */
export function buildBasePolicy({ tier, engine, cgroup, priority }: WardenPolicyInit): string {
  const lines = [`tier ${tier}`, ...engine, ...(cgroup === undefined ? [] : [`cgroup ${cgroup}`])]
  if (priority === 'normal') lines.push('priority normal')
  const torn = lines.find(hasLineBreak)
  if (torn !== undefined) {
    throw new AskeeError(
      'sandbox/policy',
      `expected a path or name without line breaks and other control characters, got ${JSON.stringify(torn)}: rename it`,
    )
  }
  return lines.join('\n')
}

/** Detects line breaks, with which a path from the environment could inject another policy line. */
function hasLineBreak(line: string): boolean {
  return [...line].some((character) => character < ' ' || character === '\u007f')
}

/** Returns the warden's policy for one task. It omits the cache settings if the request forbids caching. */
export function buildTaskPolicy(policy: WardenPolicyInit, request: ExecutionRequest): string {
  const mayCache = request.compiled !== 'not-kept'
  const engine = policy.engine.filter((line) => mayCache || !line.startsWith(CACHE_LINE))
  const { module, limits } = request
  const { cpuPercent = 100, outputBytes, processBytes = MAX_COMPILE_BYTES } = limits
  // The compiler has exited before the task begins, so it can use the task's memory too.
  const compileBytes = Math.min(MAX_COMPILE_BYTES, processBytes + engineMemoryAllowance(module))
  return [
    buildBasePolicy({ ...policy, engine }),
    `memory-bytes ${runnerMemoryLimit(policy.overheadBytes, request)}`,
    `output-bytes ${outputBytes}`,
    `cpu-percent ${cpuPercent}`,
    `compile-memory-bytes ${compileBytes}`,
    `compile-cpu-seconds ${COMPILE_SECONDS + COMPILE_SECONDS_PER_MIB * Math.floor(module.byteLength / MIB)}`,
  ].join('\n')
}
