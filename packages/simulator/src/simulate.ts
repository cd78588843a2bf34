import { MAX_CAMPAIGN_DURATION } from '@askee/compute/machines'
import { AskeeError, type Milliseconds } from '@askee/core'
import type { SimulationCounters } from './invariant-checker.ts'
import { createVirtualMesh, type MeshInit, type VirtualMesh } from './mesh.ts'
import { computeAverageTraffic, type NodeTraffic } from './node-traffic.ts'

/**
 * Once fault injection has stopped, a campaign must decide some task within this time. Only time in which at least f+1 honest
 * volunteers are ready counts. A campaign's total duration has no limit, because it can take many hours when few volunteers are
 * online.
 */
const MAX_STALL: Milliseconds = 3_600_000
/** A revocation must reach every online node within this time, unless the network is partitioned. */
const KNOWN_WITHIN: Milliseconds = 30_000
/** Virtual time that each group advances before the next group runs. */
const SLICE: Milliseconds = 60_000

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

/**
 * Runs the mesh with faults for `span`, then without faults until every started campaign is decided.
 * @throws AskeeError `simulate/violated` with the seed, time and last events if an invariant is violated
 */
export function simulateMesh(init: MeshInit, onProgress?: (progress: MeshProgress) => void): MeshReport {
  const mesh = createVirtualMesh(init)
  const { checker, log, groups } = mesh
  let now = 0
  let running = groups
  const run = (until: Milliseconds): void => {
    for (const group of running) {
      now = group.now
      group.run(until)
      onProgress?.({ now, events: log.count, accepted: checker.counters.accepted })
    }
    now = until
  }
  try {
    while (now < init.span) {
      run(Math.min(init.span, now + SLICE))
      checker.counters.spread.push(mesh.spread(now))
    }
    const latest = checker.counters.spread.at(-1) ?? 0
    if (latest > KNOWN_WITHIN) checker.violated(`a revocation took ${latest} ms to be known everywhere`)
    while (running.length > 0) {
      running = running.filter(({ requester }) => !requester.isDone)
      const stalled = running.find(
        (group) => group.stalledFor(SLICE) > (init.longTasks ? MAX_CAMPAIGN_DURATION : MAX_STALL),
      )
      if (stalled !== undefined)
        checker.violated(`faults have stopped, but there is no progress: ${stalled.requester.describe()}`)
      run(now + SLICE)
    }
  } catch (error) {
    if (!(error instanceof AskeeError) || error.code !== 'simulate/violated') throw error
    const about = `seed ${init.seed}, within a minute after ${(now / 1000).toFixed(0)} s, event ${log.count}`
    throw new AskeeError(error.code, `${error.message}\n${about}\n${log.last().join('\n')}`)
  }
  if (init.longTasks === undefined) return reportOf(mesh)
  const replicas = init.assurance === 'strict' ? 2 * init.f + 1 : init.f + 1
  const { donated, lost } = checker.donatedTime.totals(replicas)
  const hours = ratio(donated, 3_600_000)
  return { ...reportOf(mesh), donated: { hours, lostPercent: ratio(100 * lost, donated) } }
}

function reportOf({ checker, log, groups }: VirtualMesh): MeshReport {
  const volunteers = groups.flatMap((group) => group.volunteers)
  const { counters, accusedNodes, liars } = checker
  const { tasks, accepted, wrongAccepted, replicas, lost, late, revocations } = counters
  const honest = volunteers.filter(({ fault, id }) => fault === null && accusedNodes.has(id))
  return {
    requesters: groups.length,
    volunteersPerRequester: groups.reduce((max, group) => Math.max(max, group.volunteers.length), 0),
    connectionLimit: groups[0]?.connections.limit ?? 0,
    peakConnections: groups.reduce((max, group) => Math.max(max, group.connections.peak), 0),
    refusedVolunteers: groups.reduce((sum, group) => sum + group.connections.refused.size, 0),
    campaigns: counters.campaigns,
    events: log.count,
    eventLogHash: log.digest(),
    tasks,
    accepted,
    wrongAccepted,
    confidence: counters.confidence,
    undecided: tasks - accepted,
    replicasPerTask: ratio(replicas, tasks),
    replicasAtEnd: ratio(late.replicas, late.tasks),
    lostPerTask: ratio(lost, tasks),
    liars: liars.size,
    liarsFound: liars.intersection(accusedNodes).size,
    accused: accusedNodes.size,
    honestAccused: honest.length,
    revocations,
    revocationKnown: quantiles(counters.revocationDelays),
    revocationSpread: quantiles(counters.spread),
    traffic: computeAverageTraffic(counters, volunteers.length + groups.length, tasks),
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
