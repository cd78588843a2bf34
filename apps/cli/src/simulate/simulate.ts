import { setTimeout as sleep } from 'node:timers/promises'
import { AskeeError, errorText, type Fuel, silentLogger, systemClock, systemTimers } from '@askee/core'
import { expandInputs, readAndPrepareModule } from '@askee/jobs'
import { chooseExecutor, type Executor } from '@askee/sandbox'
import { computeAverageTraffic } from '@askee/simulator/traffic'
import { loadModule, runWorkloadPlan, WORKLOADS } from '@askee/workloads'
import { readFileArgument } from '../commands/files.ts'
import { createTerminalContext } from '../commands/jobs/job-events.ts'
import { formatCount } from '../terminal/count.ts'
import { printNote } from '../terminal/output.ts'
import { type Job, pairWithExpectedResults, runRound, type SimulationRound } from './campaigns.ts'
import { type AgentPlan, type FleetAgent, SimulatedFleet } from './fleet.ts'
import { inviteWorkers } from './invitations.ts'
import { faultsByNode, type SimulationOptions, selectNodeExecutor } from './options.ts'
import { SimulationProgress } from './progress.ts'
import { ReferenceRunner } from './reference.ts'
import { buildSimulationReport, type SimulationReport, type WorkloadRun } from './verdict.ts'

/** Time limit of a workload's task. It is generous because all nodes share the machine. */
const WORKLOAD_WALL_MS = 60_000
const MEET_TIMEOUT_MS = 240_000
/** After a failure, how long to wait for a SIGINT, which would show that Ctrl-C caused the failure. */
const INTERRUPTION_MS = 1000
const MEET_POLL_MS = 50
/** How the agents of the workloads and of `--scenario revoke` differ from a user's. */
export const CONDITIONS = `The agents have default options, except that they stay on this computer
(127.0.0.1, no mDNS), are unattended, and run one task at a time.`
export const EXECUTOR_COMPONENTS = { clock: systemClock, timers: systemTimers, logger: silentLogger }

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
  const { nodes, faulty, f, seed, engines, assurance, rounds } = options
  if (engines === 'diverse') await assertTwoEngines()
  const localExecutor = chooseExecutor(EXECUTOR_COMPONENTS, { policy: options.executor })
  const jobs = await prepareJobs(options, localExecutor)
  printNote(CONDITIONS)
  const progress = new SimulationProgress(jobs.map((job) => job.name))
  const fleet = await SimulatedFleet.create()
  const begun = performance.now()
  try {
    signal.throwIfAborted()
    progress.phase(`starting ${formatCount(nodes + 1, 'agent')}`)
    const [requester] = await Promise.all([
      fleet.launch({ name: 'requester', faults: [], seed, executor: options.executor }),
      localExecutor.start(signal),
    ])
    const workers: FleetAgent[] = []
    const join = async (upTo: number): Promise<void> => {
      const plans = workerPlans(options, requester).slice(workers.length, upTo)
      if (plans.length === 0) return
      const joined = await fleet.launchAll(plans)
      workers.push(...joined)
      progress.phase('meeting and granting consent')
      await inviteWorkers(requester, joined, options.modules?.limits)
      await waitForWorkers(requester, workers.length, signal)
      progress.phase(
        `computing on ${formatCount(workers.length, 'computer')}, ${options.faulty} of them faulty`,
      )
      emit({ type: 'workers', nodes: workers.map(({ node }) => node) })
    }
    // For a fast first result, start only the workers that one task needs. With faulty nodes, start all at once.
    await join(faulty === 0 ? 2 * f + 1 : nodes)
    const decided = Promise.withResolvers<void>()
    if (workers.length === nodes) decided.resolve()
    const allJoined = decided.promise.then(() => join(nodes))
    // A failure is reported where the promise is awaited.
    allJoined.catch(() => undefined)
    const followEvents = async (): Promise<void> => {
      for await (const event of requester.client.events(signal)) {
        progress.event(event)
        emit(event)
        if (event.type === 'accepted') decided.resolve()
      }
    }
    // The stream ends when the requester stops. It only feeds the progress display.
    followEvents().catch(() => undefined)
    const onCampaign = (campaign: string, workload: string, tasks: number): void => {
      progress.campaign(campaign, workload, tasks)
      emit({ type: 'campaign', campaign, workload, tasks })
    }
    const run = async (job: Job): Promise<WorkloadRun> => {
      if (job !== jobs[0]) await allJoined
      return runJob(job, requester, options, progress, onCampaign, signal).finally(decided.resolve)
    }
    // Adaptive campaigns run sequentially, because each builds on the trust that earlier ones established.
    const runs = await (assurance === 'adaptive' ? Array.fromAsync(jobs, run) : Promise.all(jobs.map(run)))
    await allJoined
    const members = workers.flatMap(({ names, faults }) => [...names].map((node) => ({ node, faults })))
    const honest = new Set(members.filter(({ faults }) => faults.length === 0).map(({ node }) => node))
    const executor = await commonExecutorName(workers)
    const known = await requester.client.trust()
    const shutOut = known.filter(({ zone }) => zone === 'quarantined' || zone === 'isolated')
    const honestQuarantined = shutOut.filter(({ node }) => honest.has(node)).length
    const taskCount = runs.reduce((sum, { tasks }) => sum + tasks.length, 0)
    const traffic = computeAverageTraffic(await exchangedBy([requester, ...workers]), nodes + 1, taskCount)
    const setting = { nodes, faulty, f, seed, executor, engines, assurance, rounds, honestQuarantined }
    const seconds = (performance.now() - begun) / 1000
    return buildSimulationReport({ ...setting, traffic, workers: members }, runs, seconds)
  } catch (error) {
    throw (await isInterrupted(signal)) ? signal.reason : error
  } finally {
    progress.stop()
    await Promise.all([fleet.stop(), localExecutor.stop()])
  }
}

/** Whether a failure was caused by Ctrl-C. The signal reaches the agents too, so their exit may be noticed first. */
export async function isInterrupted(signal: AbortSignal): Promise<boolean> {
  return signal.aborted || sleep(INTERRUPTION_MS, false, { signal }).catch(() => true)
}

/** Checks that this machine has a second engine besides V8, which is always available. */
async function assertTwoEngines(): Promise<void> {
  const wasmtime = chooseExecutor(EXECUTOR_COMPONENTS, { policy: 'native' })
  try {
    await wasmtime.start()
  } catch (cause) {
    const message = `--engines diverse needs two engines, but this computer has only v8: ${errorText(cause)}. Build the other one with: npm run build:native`
    throw new AskeeError('simulate/engines', message, {}, { cause })
  } finally {
    await wasmtime.stop()
  }
}

export async function prepareJobs(
  { modules, workloads }: SimulationOptions,
  executor: Executor,
): Promise<Job[]> {
  const references = new ReferenceRunner(executor)
  const jobs: Job[] = []
  if (modules !== undefined) {
    const { limits, stack } = modules
    for (const file of modules.files) {
      const { emit } = createTerminalContext()
      const { module } = await readAndPrepareModule(file, { memoryBytes: limits.memoryBytes, stack }, emit)
      const inputs = await Array.fromAsync(await expandInputs(modules.inputs), (path) =>
        readFileArgument(path),
      )
      const reference = references.of(module, limits)
      const run: Job['run'] = (round) =>
        round(inputs.length === 0 ? [new Uint8Array()] : inputs).then(() => null)
      jobs.push({ name: file, expected: null, reference, run, module, limits, kind: 'scientific-compute' })
    }
  }
  for (const name of workloads) {
    const workload = WORKLOADS.get(name)
    if (workload === undefined) throw new AskeeError('cli/usage', `no workload "${name}"`)
    const { resources, moduleName, checkerName, kind } = workload
    const module = await loadModule(moduleName)
    const limits = { ...resources, fuel: resources.fuel as Fuel, wallTime: WORKLOAD_WALL_MS }
    const expected = workload.expected('default')
    const reference = references.of(module, limits)
    const checker = checkerName === undefined ? undefined : await loadModule(checkerName)
    const run: Job['run'] = (round) => runWorkloadPlan(workload.plan('default'), round)
    jobs.push({ name, expected, reference, run, module, checker, limits, kind })
  }
  return jobs
}

function workerPlans(options: SimulationOptions, requester: FleetAgent): AgentPlan[] {
  const faults = faultsByNode(options)
  return Array.from({ length: options.nodes }, (_, i) => ({
    name: `worker-${i + 1}`,
    faults: faults[i] ?? [],
    replicas: { strict: 2 * options.f + 1, audited: options.f + 1, adaptive: 1 }[options.assurance],
    seed: options.seed,
    executor: selectNodeExecutor(options, i),
    onRenamed: (worker) => inviteWorkers(requester, [worker], options.modules?.limits),
  }))
}

/** The total network traffic of the agents. Traffic from before an agent's crash is not counted. */
async function exchangedBy(agents: readonly FleetAgent[]): Promise<{ messages: number; bytes: number }> {
  const all = { messages: 0, bytes: 0 }
  for (const { client } of agents) {
    const status = await client.status().catch(() => undefined)
    all.messages += status?.exchanged.messages ?? 0
    all.bytes += status?.exchanged.bytes ?? 0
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
    if (performance.now() > deadline)
      throw new AskeeError('simulate/start', `only ${peers.length} of ${nodes} computers met the requester`)
    await sleep(MEET_POLL_MS)
  }
}

export async function runJob(
  job: Job,
  requester: FleetAgent,
  options: SimulationOptions,
  progress: SimulationProgress | null,
  onCampaign: (campaign: string, workload: string, tasks: number) => void,
  signal: AbortSignal,
): Promise<WorkloadRun> {
  const begun = performance.now()
  const ended: SimulationRound[] = []
  const round = async (inputs: readonly Uint8Array[]): Promise<readonly Uint8Array[]> => {
    signal.throwIfAborted()
    const onSubmitted = (id: string): void => onCampaign(id, job.name, options.rounds * inputs.length)
    const result = await runRound(requester.client, job, options, inputs, onSubmitted, signal)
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
  progress?.workloadDone(job.name, job.expected === null || actual === job.expected ? 'right' : 'wrong')
  const seconds = (performance.now() - begun) / 1000
  const tasks = (await Promise.all(ended.map(pairWithExpectedResults))).flat()
  const campaigns = ended.map(({ campaign }) => campaign)
  return { name: job.name, tasks, campaigns, expected: job.expected, actual, seconds }
}

/** Thrown when a round ends with undecided tasks. */
class Undecided extends Error {}
