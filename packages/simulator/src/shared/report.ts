import type { Milliseconds } from '@askee/core'
import { HOUR } from '@askee/core/units'
import type { SimulationCounters } from './invariant-checker.ts'
import type { DonatedTimeTracker } from './long-tasks.ts'
import { computeAverageTraffic, type NodeTraffic } from './node-traffic.ts'
import type { MeshInit } from './projects.ts'

export interface MeshReport {
  /** Number of projects, and the number of volunteers of the largest one. */
  readonly requesters: number
  readonly volunteersPerRequester: number
  /** Each requester's connection limit, and the most volunteers that one was connected to at a time. */
  readonly connectionLimit: number
  readonly peakConnections: number
  /** Volunteers that found their requester at its connection limit at least once. */
  readonly refusedVolunteers: number
  /** Campaigns that ended, their longest duration, and those with more wrong results than their `wrongAtMost`. */
  readonly campaigns: Readonly<SimulationCounters['campaigns']>
  readonly events: number
  /** SHA-256 over all events: the same for the same seed and options. */
  readonly eventLogHash: string
  readonly tasks: number
  readonly accepted: number
  /** Results that were still wrong when their campaign ended. */
  readonly wrongAccepted: number
  /** Summed over all campaigns, and 0 without a referee. `corrected` counts results that changed after their delivery. */
  readonly confidence: Readonly<SimulationCounters['confidence']>
  readonly undecided: number
  /** Started replicas per task. */
  readonly replicasPerTask: number
  /** Started replicas per task, in campaigns that ended in the last quarter of the run. */
  readonly replicasAtEnd: number
  /** The average number of replicas per task that gave no result because their machines were unavailable for too long. */
  readonly lostPerTask: number
  /** Number of nodes that returned a wrong result, and how many of them were caught. */
  readonly liars: number
  readonly liarsFound: number
  /** Number of accused nodes, and how many of them are honest. */
  readonly accused: number
  readonly honestAccused: number
  readonly revocations: number
  /** Milliseconds from a revocation until its requester learned of it. */
  readonly revocationKnown: Quantiles
  /** Milliseconds until a revocation reached every online node, sampled once a minute. */
  readonly revocationSpread: Quantiles
  readonly traffic: NodeTraffic
  /** With long tasks: the CPU time that volunteers donated, and the percentage lost to checkpoints or repeated work. */
  readonly donated?: { readonly hours: number; readonly lostPercent: number }
}

/** The median and 99th percentile, in milliseconds. */
interface Quantiles {
  readonly p50: number
  readonly p99: number
}

export interface MeshProgress {
  readonly now: Milliseconds
  readonly events: number
  readonly accepted: number
}

export interface ProjectSummary
  extends Pick<MeshReport, 'liars' | 'liarsFound' | 'accused' | 'honestAccused'> {
  readonly volunteers: number
  readonly connections: { readonly limit: number; readonly peak: number; readonly refused: number }
}

interface MeshTotals {
  readonly counters: SimulationCounters
  readonly donated: DonatedTimeTracker
  readonly log: { readonly count: number; readonly digest: string }
  readonly projects: readonly ProjectSummary[]
}

export function buildMeshReport(
  { f, assurance, longTasks }: Pick<MeshInit, 'f' | 'assurance' | 'longTasks'>,
  { counters, donated, log, projects }: MeshTotals,
): MeshReport {
  const { tasks, accepted, wrongAccepted, replicas, lost, late, revocations } = counters
  type Figure = (project: ProjectSummary) => number
  const sum = (figure: Figure): number => projects.reduce((total, project) => total + figure(project), 0)
  const max = (figure: Figure): number =>
    projects.reduce((most, project) => Math.max(most, figure(project)), 0)
  const time = donated.totals(assurance === 'strict' ? 2 * f + 1 : f + 1)
  return {
    requesters: projects.length,
    volunteersPerRequester: max(({ volunteers }) => volunteers),
    connectionLimit: max(({ connections }) => connections.limit),
    peakConnections: max(({ connections }) => connections.peak),
    refusedVolunteers: sum(({ connections }) => connections.refused),
    campaigns: counters.campaigns,
    events: log.count,
    eventLogHash: log.digest,
    tasks,
    accepted,
    wrongAccepted,
    confidence: counters.confidence,
    undecided: tasks - accepted,
    replicasPerTask: ratio(replicas, tasks),
    replicasAtEnd: ratio(late.replicas, late.tasks),
    lostPerTask: ratio(lost, tasks),
    liars: sum(({ liars }) => liars),
    liarsFound: sum(({ liarsFound }) => liarsFound),
    accused: sum(({ accused }) => accused),
    honestAccused: sum(({ honestAccused }) => honestAccused),
    revocations,
    revocationKnown: quantiles(counters.revocationDelays),
    revocationSpread: quantiles(counters.spread),
    traffic: computeAverageTraffic(
      counters,
      sum(({ volunteers }) => volunteers + 1),
      tasks,
    ),
    ...(longTasks && {
      donated: { hours: ratio(time.donated, HOUR), lostPercent: ratio(100 * time.lost, time.donated) },
    }),
  }
}

function quantiles(times: readonly Milliseconds[]): Quantiles {
  const sorted = times.toSorted((a, b) => a - b)
  const at = (part: number): number => Math.round(sorted[Math.ceil(part * (sorted.length - 1))] ?? 0)
  return { p50: at(0.5), p99: at(0.99) }
}

function ratio(a: number, b: number): number {
  return b === 0 ? 0 : Number((a / b).toFixed(2))
}
