import { AskeeError } from '@askee/core'
import type { ContainmentTier, ExecutionRequest } from '../executor.ts'
import { engineAllowance, processMemoryLimit } from '../memory-limit.ts'

const MIB = 1024 * 1024
/** The warden's own `compile-memory-bytes`. */
const MAX_COMPILE_BYTES = 1024 * MIB
/** CPU seconds for compiling: for any module, and for each MiB of it. */
const COMPILE_SECONDS = 30
const COMPILE_SECONDS_PER_MIB = 15
const CACHE_LINE = 'cache-'

export interface PolicyInit {
  readonly tier: ContainmentTier
  /** What the engine needs of the warden, a line each. */
  readonly engine: readonly string[]
  /** Of the engine, beside what belongs to the task. Bytes. */
  readonly overheadBytes: number
  readonly cgroup?: string
}

/**
 * Lines of POLICY that hold for every task of this executor, for a start without one.
 * @throws AskeeError `sandbox/policy` for a path or name that would be more than one line
 */
export function basicPolicy({ tier, engine, cgroup }: PolicyInit): string {
  const lines = [`tier ${tier}`, ...engine, ...(cgroup === undefined ? [] : [`cgroup ${cgroup}`])]
  const torn = lines.find(isTorn)
  if (torn !== undefined) {
    throw new AskeeError(
      'sandbox/policy',
      `expected a path or name without line breaks and other control characters, got ${JSON.stringify(torn)}: rename it`,
    )
  }
  return lines.join('\n')
}

/** Paths come from the environment and from the system: a line break in one would say something else to the warden. */
function isTorn(line: string): boolean {
  return [...line].some((character) => character < ' ' || character === '\u007f')
}

/** POLICY for one task. Without its lines about a cache the warden neither looks for compiled code nor keeps any. */
export function policyOf(policy: PolicyInit, request: ExecutionRequest): string {
  const engine = policy.engine.filter(
    (line) => request.compiled !== 'not-kept' || !line.startsWith(CACHE_LINE),
  )
  const init = { ...policy, engine }
  const { module, limits } = request
  const { cpuPercent = 100, outputBytes, processBytes = MAX_COMPILE_BYTES } = limits
  // The compiler has exited before the task begins, so it can use the task's memory too.
  const compileBytes = Math.min(MAX_COMPILE_BYTES, processBytes + engineAllowance(module))
  return [
    basicPolicy(init),
    `memory-bytes ${processMemoryLimit(init.overheadBytes, request)}`,
    `output-bytes ${outputBytes}`,
    `cpu-percent ${cpuPercent}`,
    `compile-memory-bytes ${compileBytes}`,
    `compile-cpu-seconds ${COMPILE_SECONDS + COMPILE_SECONDS_PER_MIB * Math.floor(module.byteLength / MIB)}`,
  ].join('\n')
}
