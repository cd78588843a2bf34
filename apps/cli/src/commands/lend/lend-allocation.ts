import { readFileSync } from 'node:fs'
import { availableParallelism, totalmem } from 'node:os'
import type { Milliseconds, Timestamp } from '@askee/core'
import { DAY, HOUR, MIB, MINUTE, SECOND } from '@askee/core/units'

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
