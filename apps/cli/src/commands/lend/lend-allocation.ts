import { mkdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { availableParallelism, totalmem } from 'node:os'
import { dirname } from 'node:path'
import { type Milliseconds, systemTimers, type Timestamp } from '@askee/core'
import { DAY, HOUR, MIB, MINUTE, SECOND } from '@askee/core/units'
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

/** Returns the lowest of the limits that the scheduler, the cgroup and the machine set. @internal */
export function detectSlotLimits(env: NodeJS.ProcessEnv, now: Timestamp): SlotLimits {
  const [machine, job] = [readClassAd(env._CONDOR_MACHINE_AD), readClassAd(env._CONDOR_JOB_AD)]
  const tasks = countSlurmTasks(env)
  const slurmCpus = Number(env.SLURM_CPUS_PER_TASK ?? Number(env.SLURM_CPUS_ON_NODE) / tasks)
  // PBS Pro, Torque, Grid Engine and LSF.
  const otherCpus = lowest(env.PBS_JOBID && env.NCPUS, env.PBS_NUM_PPN, env.NSLOTS, env.LSB_DJOB_NUMPROC)
  const sharedBytes = lowest(totalmem(), process.constrainedMemory(), Number(env.SLURM_MEM_PER_NODE) * MIB)
  const megabytes = lowest(Number(env.SLURM_MEM_PER_CPU) * slurmCpus, machine.memory)
  const seconds = lowest(job.allowedexecuteduration, job.allowedjobduration, job.maxruntime)
  return {
    // Node counts the CPUs of the affinity mask and of the cgroup's quota.
    cpus: Math.max(1, Math.floor(lowest(availableParallelism(), slurmCpus, otherCpus, machine.cpus))),
    memoryBytes: Math.floor(lowest(sharedBytes / tasks, megabytes * MIB)),
    diskBytes: lowest(machine.disk) * 1024,
    endsAt: Math.min(lowest(env.SLURM_JOB_END_TIME, machine.glidein_todie) * SECOND, now + seconds * SECOND),
  }
}

/** How many tasks `srun` has started on this machine. A batch script is alone, however many tasks its job asked for. */
function countSlurmTasks(env: NodeJS.ProcessEnv): number {
  let node = Number(env.SLURM_NODEID ?? 0)
  // `2(x3),1` means two tasks on each of three machines, and one on the fourth.
  for (const [, tasks, repeats = 1] of env.SLURM_STEP_TASKS_PER_NODE?.matchAll(/(\d+)(?:\(x(\d+)\))?/g) ??
    []) {
    node -= Number(repeats)
    if (node < 0) return Number(tasks) || 1
  }
  return 1
}

/** Parses Slurm's `M`, `M:S`, `H:M:S`, `D-H`, `D-H:M`, `D-H:M:S` and `UNLIMITED`. Returns undefined for other text. @internal */
export function parseSlurmTime(text: string): Milliseconds | undefined {
  if (/^(?:unlimited|infinite)$/i.test(text)) return Number.POSITIVE_INFINITY
  if (!/^(?:\d+-)?\d+(?::\d+){0,2}$/.test(text)) return undefined
  const amounts = text.split(/[-:]/).map(Number)
  const first = text.includes('-') ? 0 : amounts.length === 3 ? 1 : 2
  return [DAY, HOUR, MINUTE, SECOND].slice(first).reduce((sum, unit, i) => sum + unit * (amounts[i] ?? 0), 0)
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
