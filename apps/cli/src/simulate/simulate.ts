import type { EventView } from '@askee/client'
import { digestOfConsentText, TASK_KINDS } from '@askee/consent'
import { AskeeError, type Fuel, silentLogger, systemClock, systemTimers } from '@askee/core'
import { chooseExecutor, type ExecutionLimits, type Executor } from '@askee/sandbox'
import { computeAverageTraffic } from '@askee/simulator/traffic'
import { loadModule, runWorkloadPlan, WORKLOADS } from '@askee/workloads'
import { readFileArgument } from '../commands/files.ts'
import { expandInputs } from '../commands/input-files.ts'
import { readAndPrepareModule } from '../commands/task-module.ts'
import { formatCount } from '../terminal/count.ts'
import { pairWithExpectedResults, runRound, SIMULATION_PURPOSE, type SimulationRound } from './campaigns.ts'
import { assertTwoEngines } from './engines.ts'
import { type AgentPlan, type FleetAgent, SimulatedFleet } from './fleet.ts'
import {
  faultsByNode,
  type SimulationOptions,
  selectNodeExecutor,
  type UserSuppliedModules,
} from './options.ts'
import { SimulationProgress } from './progress.ts'
import { type ExpectedResultSource, ReferenceRunner } from './reference.ts'
import { buildSimulationReport, type SimulationReport, type WorkloadRun } from './verdict.ts'

/** Time limit of a workload's task. It is generous because all nodes share the machine. */
const WORKLOAD_WALL_MS = 60_000
const MEET_TIMEOUT_MS = 240_000
/** After a failure, how long to wait for a SIGINT, which would show that Ctrl-C caused the failure. */
const INTERRUPTION_MS = 1000
const MEET_POLL_MS = 50
const HOUR_MS = 3_600_000

/** A built-in workload or a user's module to compute. */
interface Job {
  readonly name: string
  readonly expected: string | null
  readonly reference: ExpectedResultSource
  /** Calls `round` for each batch of inputs, and returns the workload's final answer. Returns null for a user-supplied module. */
  run(round: (inputs: readonly Uint8Array[]) => Promise<readonly Uint8Array[]>): Promise<string | null>
  readonly module: Uint8Array
  readonly checker: Uint8Array | null
  readonly limits: ExecutionLimits
  readonly kind: 'ml-training' | 'data-processing' | 'scientific-compute'
}

/**
 * Starts real agents in child processes, one requester and several workers, and compares every accepted result with a
 * local reference run.
 * @param emit receives events in the format of the client's `simulationEventSchema`
 * @throws AskeeError `wasm/*` for a rejected module or `simulate/engines`, both before any agent starts;
 * `simulate/start`
 */
export async function runSimulation(
  options: SimulationOptions,
  signal: AbortSignal,
  emit: (event: object) => void = () => undefined,
): Promise<SimulationReport> {
  if (options.engines === 'diverse') await assertTwoEngines()
  const localExecutor = chooseExecutor(
    { clock: systemClock, timers: systemTimers, logger: silentLogger },
    { policy: options.executor },
  )
  const jobs = await prepareJobs(options, localExecutor)
  const progress = new SimulationProgress(jobs.map((job) => job.name))
  const fleet = await SimulatedFleet.create()
  const begun = performance.now()
  try {
    signal.throwIfAborted()
    progress.phase(`starting ${formatCount(options.nodes + 1, 'agent')}`)
    const [requester] = await Promise.all([startRequester(fleet, options), localExecutor.start(signal)])
    const workers: FleetAgent[] = []
    const join = async (upTo: number): Promise<void> => {
      const plans = workerPlans(options, requester).slice(workers.length, upTo)
      if (plans.length === 0) return
      workers.push(...(await fleet.launchAll(plans)))
      progress.phase('meeting and granting consent')
      const joined = workers.slice(-plans.length)
      await Promise.all(
        joined.map((worker) => grantSimulationConsent(worker, requester.node, options.modules?.limits)),
      )
      await waitForWorkers(requester, workers.length, signal)
      progress.phase(`computing on ${formatCount(workers.length, 'node')}, ${options.faulty} of them faulty`)
      emit({ type: 'workers', nodes: workers.map(({ node }) => node) })
    }
    // For a fast first result, start only the workers that one task needs. With faulty nodes, start all at once.
    await join(options.faulty === 0 ? 2 * options.f + 1 : options.nodes)
    const decided = Promise.withResolvers<void>()
    if (workers.length === options.nodes) decided.resolve()
    const everybody = decided.promise.then(() => join(options.nodes))
    // A failure is reported where the promise is awaited.
    everybody.catch(() => undefined)
    const events = followEvents(requester, signal, (event) => {
      progress.event(event)
      emit(event)
      if (event.type === 'accepted') decided.resolve()
    })
    const onCampaign = (campaign: string, workload: string, tasks: number): void => {
      progress.campaign(campaign, workload, tasks)
      emit({ type: 'campaign', campaign, workload, tasks })
    }
    const run = async (job: Job): Promise<WorkloadRun> => {
      if (job !== jobs[0]) await everybody
      return runJob(job, requester, options, progress, onCampaign, signal).finally(decided.resolve)
    }
    // Adaptive campaigns run sequentially, because each builds on the trust that earlier ones established.
    const runs =
      options.assurance !== 'adaptive' ? await Promise.all(jobs.map(run)) : await mapSequentially(jobs, run)
    await everybody
    void events
    const members = workers.flatMap(({ names, faults }) => [...names].map((node) => ({ node, faults })))
    const honest = new Set(members.filter(({ faults }) => faults.length === 0).map(({ node }) => node))
    const { nodes, faulty, f, seed, engines, assurance, rounds } = options
    const executor = await commonExecutorName(workers)
    const known = await requester.client.trust()
    const shutOut = known.filter(({ zone }) => zone === 'quarantined' || zone === 'isolated')
    const honestQuarantined = shutOut.filter(({ node }) => honest.has(node)).length
    const traffic = computeAverageTraffic(
      await exchangedBy([requester, ...workers]),
      nodes + 1,
      tasksOf(runs),
    )
    const setting = { nodes, faulty, f, seed, executor, engines, assurance, rounds, honestQuarantined }
    return buildSimulationReport(
      { ...setting, traffic, workers: members },
      runs,
      (performance.now() - begun) / 1000,
    )
  } catch (error) {
    throw (await isInterrupted(signal)) ? signal.reason : error
  } finally {
    progress.stop()
    await Promise.all([fleet.stop(), localExecutor.stop()])
  }
}

/** Whether a failure was caused by Ctrl-C. The signal reaches the agents too, so their exit may be noticed first. */
export async function isInterrupted(signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return true
  return new Promise((resolve) => {
    const late = setTimeout(() => resolve(false), INTERRUPTION_MS)
    signal.addEventListener('abort', () => {
      clearTimeout(late)
      resolve(true)
    })
  })
}

async function mapSequentially<T, R>(items: readonly T[], act: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = []
  for (const item of items) results.push(await act(item))
  return results
}

async function prepareJobs(options: SimulationOptions, localExecutor: Executor): Promise<Job[]> {
  const references = new ReferenceRunner(localExecutor)
  const jobs: Job[] = []
  const { modules } = options
  for (const file of modules?.files ?? [])
    jobs.push(await moduleJob(file, modules as UserSuppliedModules, references))
  for (const name of options.workloads) {
    const workload = WORKLOADS.get(name)
    if (workload === undefined) throw new AskeeError('cli/usage', `no workload "${name}"`)
    const module = await loadModule(workload.moduleName)
    const limits: ExecutionLimits = {
      ...workload.resources,
      fuel: workload.resources.fuel as Fuel,
      wallTime: WORKLOAD_WALL_MS,
    }
    jobs.push({
      name,
      expected: workload.expected('default'),
      reference: references.of(module, limits),
      run: (round) => runWorkloadPlan(workload.plan('default'), round),
      module,
      checker: workload.checkerName === undefined ? null : await loadModule(workload.checkerName),
      limits,
      kind: workload.kind,
    })
  }
  return jobs
}

async function moduleJob(
  file: string,
  { inputs: inputFiles, limits, stack }: UserSuppliedModules,
  references: ReferenceRunner,
): Promise<Job> {
  const { module } = await readAndPrepareModule(file, { memoryBytes: limits.memoryBytes, stack })
  const inputs: Uint8Array[] = []
  for (const path of await expandInputs(inputFiles)) inputs.push(await readFileArgument(path))
  return {
    name: file,
    expected: null,
    reference: references.of(module, limits),
    run: async (round) => {
      await round(inputs.length === 0 ? [new Uint8Array()] : inputs)
      return null
    },
    module,
    checker: null,
    limits,
    kind: 'scientific-compute',
  }
}

function startRequester(fleet: SimulatedFleet, { seed, executor }: SimulationOptions): Promise<FleetAgent> {
  return fleet.launch({ name: 'requester', bootstrap: [], faults: [], seed, executor })
}

function workerPlans(options: SimulationOptions, requester: FleetAgent): AgentPlan[] {
  const faults = faultsByNode(options)
  return Array.from({ length: options.nodes }, (_, i) => ({
    name: `worker-${i + 1}`,
    bootstrap: requester.addresses,
    faults: faults[i] ?? [],
    replicas: { strict: 2 * options.f + 1, audited: options.f + 1, adaptive: 1 }[options.assurance],
    seed: options.seed,
    executor: selectNodeExecutor(options, i),
    onRenamed: (worker) => grantSimulationConsent(worker, requester.node, options.modules?.limits),
  }))
}

function tasksOf(runs: readonly WorkloadRun[]): number {
  return runs.reduce((sum, { tasks }) => sum + tasks.length, 0)
}

/** The total network traffic of the agents. Traffic from before an agent's crash is not counted. */
async function exchangedBy(agents: readonly FleetAgent[]): Promise<{ messages: number; bytes: number }> {
  const all = { messages: 0, bytes: 0 }
  for (const { client } of agents) {
    const status = await client.status().catch(() => undefined)
    all.messages += status?.exchanged?.messages ?? 0
    all.bytes += status?.exchanged?.bytes ?? 0
  }
  return all
}

/** The name of the workers' executor, or `mixed` if they differ. */
export async function commonExecutorName(workers: readonly FleetAgent[]): Promise<string> {
  const names = new Set<string>()
  for (const { client } of workers) {
    // A crasher may be restarting.
    const status = await client.status().catch(() => undefined)
    if (status !== undefined) names.add(status.executor.name)
  }
  const [name = 'mixed'] = names
  return names.size === 1 ? name : 'mixed'
}

/**
 * Makes a worker consent to work for the requester, as `askee consent grant` would.
 * @param needed the limits that one task needs. Pass them if they may exceed the limits of the built-in workloads
 */
export async function grantSimulationConsent(
  worker: FleetAgent,
  requester: string,
  needed: Pick<ExecutionLimits, 'memoryBytes' | 'wallTime'> = { memoryBytes: 0, wallTime: 0 },
): Promise<void> {
  const hours = Math.ceil(needed.wallTime / HOUR_MS)
  const terms = {
    requester,
    purpose: SIMULATION_PURPOSE,
    kinds: [...TASK_KINDS],
    lifetimeMs: (hours + 1) * HOUR_MS,
    cpuPercentMax: 100,
    ramMbMax: 256 + Math.max(256, needed.memoryBytes / 1_048_576),
    storageGbMax: 1,
    bandwidthMbpsMax: 1000,
    maxDurationHours: Math.max(1, hours),
    minReputation: 0,
  }
  const text = await worker.client.consentText(terms)
  await worker.client.grant({ ...terms, textDigest: digestOfConsentText(text) })
}

export async function waitForWorkers(
  requester: FleetAgent,
  nodes: number,
  signal: AbortSignal,
): Promise<void> {
  const deadline = performance.now() + MEET_TIMEOUT_MS
  for (;;) {
    signal.throwIfAborted()
    const { peers } = await requester.client.status()
    if (peers.length >= nodes) return
    if (performance.now() > deadline) {
      throw new AskeeError('simulate/start', `only ${peers.length} of ${nodes} nodes met the requester`)
    }
    await new Promise((resolve) => setTimeout(resolve, MEET_POLL_MS))
  }
}

async function followEvents(
  requester: FleetAgent,
  signal: AbortSignal,
  onEvent: (event: EventView) => void,
): Promise<void> {
  try {
    for await (const event of requester.client.events(signal)) onEvent(event)
  } catch {
    // The stream ends when the requester stops. It only feeds the progress display.
  }
}

async function runJob(
  job: Job,
  requester: FleetAgent,
  options: SimulationOptions,
  progress: SimulationProgress,
  onCampaign: (campaign: string, workload: string, tasks: number) => void,
  signal: AbortSignal,
): Promise<WorkloadRun> {
  const begun = performance.now()
  const ended: SimulationRound[] = []
  const round = async (inputs: readonly Uint8Array[]): Promise<readonly Uint8Array[]> => {
    signal.throwIfAborted()
    const { kind, module, checker, limits } = job
    const plan = { ...options, kind, module, checker, limits }
    const onSubmitted = (id: string): void => onCampaign(id, job.name, options.rounds * inputs.length)
    const result = await runRound(requester.client, job.reference, plan, inputs, onSubmitted, signal)
    ended.push(result)
    if (job.expected !== null && result.tasks.some((task) => !task.accepted)) throw new Undecided()
    return result.tasks.slice(0, inputs.length).map((task) => task.result?.output ?? new Uint8Array())
  }
  const actual = await job.run(round).catch((error: unknown) => {
    // Undecided tasks or malformed accepted outputs leave no answer, which the table shows.
    if (error instanceof Undecided || (error instanceof AskeeError && error.code === 'workloads/bad-output'))
      return null
    throw error
  })
  progress.workloadDone(job.name, job.expected === null || actual === job.expected ? 'right' : 'wrong')
  const seconds = (performance.now() - begun) / 1000
  const tasks = (await Promise.all(ended.map(pairWithExpectedResults))).flat()
  const campaigns = ended.map(({ campaign }) => campaign)
  return { name: job.name, tasks, campaigns, expected: job.expected, actual, seconds }
}

/** Thrown when a round ends with undecided tasks. */
class Undecided extends Error {}
