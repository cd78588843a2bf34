import { setTimeout as sleep } from 'node:timers/promises'
import {
  DESIGN_STEPS,
  type DesignStepView,
  type NodeTrustView,
  type SimulationEventView,
} from '@askee/client'
import { AskeeError, errorText, type Milliseconds } from '@askee/core'
import { chooseExecutor, type ExecutorPolicy } from '@askee/sandbox'
import { runWorkloadPlan, WORKLOADS } from '@askee/workloads'
import { ProgressLine } from '../../terminal/progress-line.ts'
import type { Job } from '../campaigns.ts'
import { SimulatedFleet } from '../fleet.ts'
import { DEFAULT_ASSURANCE, type SimulationOptions } from '../options.ts'
import { EXECUTOR_COMPONENTS, isInterrupted, prepareJobs, runJob } from '../simulate.ts'
import { evaluateWorkload, type SimulationReport, type WorkloadRun } from '../verdict.ts'
import { observeMesh } from './observer.ts'
import { keepMesh } from './playground.ts'
import { showConsent, showRevocation } from './steps/consent.ts'
import { showIdleDetection } from './steps/idle.ts'
import { showAuditLog, showFleetAlert, showSentinel } from './steps/operations.ts'
import { showFragments, showImpostor } from './steps/personality.ts'
import { showRecovery } from './steps/recovery.ts'
import { showSandbox } from './steps/sandbox.ts'
import { findTrust, showStanding } from './steps/standing.ts'
import { showGossip, showReputation, showVoting } from './steps/trust.ts'
import { type Participants, Testbed } from './testbed.ts'

/** Generous, because tasks wait for all other programs on this computer. */
const STEP_TIMEOUT: Milliseconds = 180_000
const REFRESH_INTERVAL: Milliseconds = 500
/** Of seven volunteers, one lies and up to four are killed, so that two remain for the later steps. */
const VOTE = {
  nodes: 7,
  faulty: 1,
  f: 1,
  faults: ['liar'],
  workloads: ['primes'],
  seed: 0,
  engines: 'any',
  assurance: DEFAULT_ASSURANCE,
  rounds: 1,
} as const satisfies Partial<SimulationOptions>

export interface DesignReport
  extends Pick<SimulationReport, 'workloads' | 'accused' | 'honestAccused' | 'wallSeconds'> {
  readonly scenario: 'design'
  /** The steps that ran. Each builds on the earlier ones, so the first failure ends the run. */
  readonly steps: readonly DesignStepView[]
  readonly passed: boolean
}

export interface DesignOptions {
  readonly executor: ExecutorPolicy
  /** Whether the mesh stays after a successful run, until the signal aborts. */
  readonly keep: boolean
  readonly onStep: (step: DesignStepView) => void
  readonly onReport: (report: DesignReport) => void
  readonly emit?: ((event: SimulationEventView) => void) | undefined
}

/**
 * Shows and checks each mechanism of Askee's design on real agents.
 * @throws AskeeError `simulate/start`, or the signal's reason
 */
export async function simulateDesign(
  { executor, keep, onStep, onReport, emit }: DesignOptions,
  signal: AbortSignal,
): Promise<void> {
  const startedAt = performance.now()
  const options = { ...VOTE, executor }
  const reference = chooseExecutor(EXECUTOR_COMPONENTS, { policy: executor })
  const [job] = (await prepareJobs(options, reference)) as [Job]
  const fleet = await SimulatedFleet.create()
  const ended = new AbortController()
  const bed = new Testbed(fleet, executor, AbortSignal.any([signal, ended.signal]))
  const progress = new ProgressLine()
  const redraw = setInterval(() => progress.update(() => `waiting for ${bed.awaited}`), REFRESH_INTERVAL)
  try {
    if (emit !== undefined) observeMesh(bed, emit)
    const [participants] = await Promise.all([launchParticipants(bed), reference.start(signal)])
    emit?.({ type: 'workers', nodes: participants.volunteers.map(({ node }) => node) })
    const runs: WorkloadRun[] = []
    const onCampaign = (campaign: string, workload: string, tasks: number): void =>
      bed.observer?.receive({ type: 'campaign', campaign, workload, tasks })
    const run = (job: Job) => runJob(job, participants.project, options, null, onCampaign, bed.signal)
    const compute = async (): Promise<WorkloadRun> => {
      const finished = await run(job)
      runs.push(finished)
      return finished
    }
    let earned: NodeTrustView | undefined
    const shows = {
      consent: showConsent,
      voting: () => showVoting(bed, participants, compute),
      gossip: showGossip,
      reputation: () => showReputation(bed, participants, Object.keys(runs[0]?.campaigns[0]?.credit ?? {})),
      sandbox: () => showSandbox(bed, participants, reference, fleet.directory),
      idle: showIdleDetection,
      revocation: showRevocation,
      sentinel: () => showSentinel(bed, participants, fleet.directory),
      fleet: () => showFleetAlert(bed, participants, fleet.directory),
      async fragments() {
        earned = await findTrust(participants.project, participants.victim)
        return showFragments(bed, participants)
      },
      standing: () => showStanding(bed, participants, earned),
      recovery: () => showRecovery(bed, fleet.directory),
      audit: showAuditLog,
      impostor: showImpostor,
    }
    const steps: DesignStepView[] = []
    for (const name of DESIGN_STEPS) {
      const step = await runStep(name, () => shows[name](bed, participants), bed)
      steps.push(step)
      await bed.observer?.refresh()
      progress.clear()
      onStep(step)
      if (!step.passed) break
    }
    clearInterval(redraw)
    const accusations = runs.flatMap(({ campaigns }) => campaigns).flatMap(({ accused }) => accused)
    const accused = [...new Set(accusations.map(({ node }) => node))]
    const report: DesignReport = {
      scenario: 'design',
      steps,
      passed: steps.every(({ passed }) => passed),
      workloads: runs.map(evaluateWorkload),
      accused,
      honestAccused: accused.filter((node) => node !== participants.liar.node).length,
      wallSeconds: secondsSince(startedAt),
    }
    onReport(report)
    if (keep && report.passed) {
      const { plan } = WORKLOADS.get('primes')!
      const runRound = () =>
        run({ ...job, expected: null, run: (round) => runWorkloadPlan(plan('small'), round) })
      await keepMesh(bed, participants, { directory: fleet.directory, runRound, emit })
    }
  } catch (error) {
    throw (await isInterrupted(signal)) ? signal.reason : error
  } finally {
    ended.abort()
    clearInterval(redraw)
    progress.clear()
    await Promise.all([fleet.stop(), reference.stop()])
  }
}

async function launchParticipants(bed: Testbed): Promise<Participants> {
  const [project, follower, laptop, liar, victim, ...others] = await Promise.all([
    bed.launch('project', 'A'),
    bed.launch('project', 'B'),
    bed.launch('volunteer', '1', { isInUse: true }),
    bed.launch('volunteer', '2', { isLiar: true }),
    bed.launch('volunteer', '3'),
    ...Array.from({ length: VOTE.nodes - 3 }, (_, i) => bed.launch('volunteer', `${i + 4}`)),
  ])
  bed.fragmentOwner = victim
  return { project, follower, laptop, liar, victim, volunteers: [laptop, liar, victim, ...others] }
}

async function runStep(
  name: DesignStepView['name'],
  show: () => Promise<string>,
  bed: Testbed,
): Promise<DesignStepView> {
  const startedAt = performance.now()
  const { signal } = bed
  const timeOut = async (): Promise<never> => {
    await sleep(STEP_TIMEOUT, undefined, { signal })
    throw new AskeeError(
      'simulate/design',
      `timed out after ${STEP_TIMEOUT / 1000} s waiting for ${bed.awaited}. Is this computer busy?`,
    )
  }
  try {
    signal.throwIfAborted()
    bed.facts = {}
    bed.unchecked = undefined
    const observed = await Promise.race([show(), timeOut()])
    return {
      name,
      passed: true,
      unchecked: bed.unchecked,
      observed,
      facts: bed.facts,
      seconds: secondsSince(startedAt),
    }
  } catch (error) {
    if (await isInterrupted(signal)) throw error
    // All agents are on loopback, so the usual advice for a connection that timed out would mislead.
    const text = errorText(error)
    const observed = text.includes('firewall')
      ? `timed out waiting for ${bed.awaited}. Is this computer busy?`
      : text
    return { name, passed: false, observed, facts: {}, seconds: secondsSince(startedAt) }
  }
}

function secondsSince(start: Milliseconds): number {
  return Math.round((performance.now() - start) / 100) / 10
}
