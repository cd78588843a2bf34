import { mkdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { availableParallelism, totalmem } from 'node:os'
import { dirname } from 'node:path'
import { systemTimers, type Timestamp } from '@askee/core'
import { MIB, MINUTE, SECOND } from '@askee/core/units'
import { toolchainCachePath } from '@askee/toolchain/cache'
import type { instrumentInThread } from '@askee/wasm'
import { printNote } from '../../terminal/output.ts'

/** How long a node waits for another that is preparing the same module. A scheduler may have suspended that one. */
const CACHE_TIMEOUT = 5 * MINUTE
const STICKY = 0o1000

/** The limits of a batch job or a container. A limit that is not known is infinite. @internal */
export interface SlotLimits {
  readonly cpus: number
  readonly memoryBytes: number
  readonly diskBytes: number
  readonly endsAt: Timestamp
}

/** Returns the lowest of the limits that Slurm, HTCondor, the cgroup and the machine set. @internal */
export function detectSlotLimits(env: NodeJS.ProcessEnv, now: Timestamp): SlotLimits {
  const [machine, job] = [readClassAd(env._CONDOR_MACHINE_AD), readClassAd(env._CONDOR_JOB_AD)]
  const slurmCpus = Number(env.SLURM_CPUS_PER_TASK ?? env.SLURM_CPUS_ON_NODE)
  const megabytes = lowest(env.SLURM_MEM_PER_NODE, Number(env.SLURM_MEM_PER_CPU) * slurmCpus, machine.memory)
  const seconds = lowest(job.allowedexecuteduration, job.allowedjobduration, job.maxruntime)
  return {
    // Node counts the CPUs of the affinity mask and of the cgroup's quota.
    cpus: Math.ceil(lowest(availableParallelism(), slurmCpus, machine.cpus)),
    memoryBytes: lowest(totalmem(), process.constrainedMemory(), megabytes * MIB),
    diskBytes: lowest(machine.disk) * 1024,
    endsAt: Math.min(lowest(env.SLURM_JOB_END_TIME, machine.glidein_todie) * SECOND, now + seconds * SECOND),
  }
}

/** The lowest positive number. Schedulers write 0 for no limit. */
function lowest(...values: (string | number | undefined)[]): number {
  return Math.min(...values.map(Number).filter((value) => value > 0))
}

/** Reads the attributes of an HTCondor ClassAd by their names in lower case. Expressions are not evaluated. */
function readClassAd(path: string | undefined): Partial<Record<string, string>> {
  const lines = path ? readFileSync(path, 'utf8').matchAll(/^(\w+) = (.*)$/gm) : []
  return Object.fromEntries([...lines].map(([, name = '', value]) => [name.toLowerCase(), value]))
}

/**
 * Returns a function that instruments each large module once for all of this user's nodes, in the cache of `askee run`.
 * Returns undefined if another user could replace a module there.
 * @internal
 */
export function openRuntimeCache(): typeof instrumentInThread | undefined {
  const folder = toolchainCachePath()
  if (!isPrivateFolder(folder))
    return void printNote(
      `warning: runtimes are not cached: only this user may write to ${folder} and its parents. ASKEE_CACHE names another folder`,
    )
  return async (bytes, options = {}, signal) => {
    const { instrumentInThread, LARGE_MODULE_BYTES } = await import('@askee/wasm')
    let own: ReturnType<typeof instrumentInThread> | undefined
    const instrument = () => {
      own ??= instrumentInThread(bytes, options, signal)
      return own
    }
    if (bytes.byteLength < LARGE_MODULE_BYTES) return instrument()
    const { convertModuleWithCache } = await import('@askee/jobs')
    const cached = convertModuleWithCache(bytes, options, 'for borrowed nodes', instrument, () => {})
    const late = Promise.withResolvers<void>()
    const cancel = systemTimers.after(CACHE_TIMEOUT, late.resolve)
    return Promise.race([cached, late.promise.then(instrument)]).finally(cancel)
  }
}

/** Whether no other user can change the folder's content, or replace the folder. */
function isPrivateFolder(folder: string): boolean {
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    if (process.platform === 'win32') return true
    const isSafe = (path: string, isParent: boolean): boolean => {
      const { uid, mode } = statSync(path)
      const isClosed = (mode & 0o022) === 0 || (isParent && (mode & STICKY) !== 0)
      const parent = dirname(path)
      return [0, process.geteuid?.()].includes(uid) && isClosed && (parent === path || isSafe(parent, true))
    }
    return isSafe(folder, false) && isSafe(realpathSync(folder), false)
  } catch {
    return false
  }
}
