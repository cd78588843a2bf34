import { MAX_CAMPAIGN_DURATION } from '@askee/compute/machines'
import { AskeeError, type Milliseconds } from '@askee/core'
import { type MeshInit, VirtualMesh } from './mesh.ts'
import { type NodeTraffic, trafficOf } from './node-traffic.ts'

/** After everything healed, what was begun must be decided within this. */
const RECOVERY: Milliseconds = 3 * 3_600_000
/** When no region is cut off a revocation is known everywhere within this. */
const KNOWN_WITHIN: Milliseconds = 30_000
/** Each circle goes so far before the next one does. */
const SLICE: Milliseconds = 60_000

export interface MeshReport {
  readonly events: number
  /** SHA-256 over all events: the same for the same seed and options. */
  readonly eventLogHash: string
  readonly tasks: number
  readonly accepted: number
  readonly wrongAccepted: number
  readonly undecided: number
  /** Tasks that machines began to compute, for each task. */
  readonly replicasPerTask: number
  /** The same for campaigns that ended in the last quarter. */
  readonly replicasAtEnd: number
  /** Those of them without an answer: their machines went, or were used or out of reach for too long. */
  readonly lostPerTask: number
  /** Faulty nodes that gave a wrong answer, and those of them that were found out. */
  readonly liars: number
  readonly liarsFound: number
  /** Nodes that some campaign found wrong, and honest ones among them. */
  readonly accused: number
  readonly honestAccused: number
  readonly revocations: number
  /** Milliseconds from a revocation until its requester knew, for half and for 99 % of them. */
  readonly revocationKnown: Quantiles
  /** The same until every node that is on knew, followed once a minute. */
  readonly revocationSpread: Quantiles
  readonly traffic: NodeTraffic
  /** With long tasks: the CPU time that volunteers gave, and the share of it that went into checkpoints or repeated work. */
  readonly donated?: { readonly hours: number; readonly lostPercent: number }
}

/** Milliseconds. */
interface Quantiles {
  readonly p50: number
  readonly p99: number
}

/** How far a run is. */
export interface MeshProgress {
  readonly now: Milliseconds
  readonly events: number
  readonly accepted: number
}

/**
 * Runs the mesh until `span`, heals everything, and demands that all that was begun is decided.
 * @throws AskeeError `simulate/violated` with seed, time and the last events, when a promise is broken
 */
export function simulateMesh(
  init: MeshInit,
  tell: (progress: MeshProgress) => void = () => undefined,
): MeshReport {
  const mesh = new VirtualMesh(init)
  const { watch, log, circles } = mesh
  let now = 0
  let running = circles
  const run = (until: Milliseconds): void => {
    for (const circle of running) {
      now = circle.now
      circle.run(until)
      tell({ now, events: log.count, accepted: watch.tally.accepted })
    }
    now = until
  }
  try {
    while (now < init.span) {
      run(Math.min(init.span, now + SLICE))
      watch.tally.spread.push(mesh.spread(now))
    }
    const latest = watch.tally.spread.at(-1) ?? 0
    if (latest > KNOWN_WITHIN) watch.violated(`a revocation took ${latest} ms to be known everywhere`)
    while (running.length > 0) {
      running = running.filter(({ requester }) => !requester.isDone)
      if (now > init.span + (init.longTasks ? MAX_CAMPAIGN_DURATION : RECOVERY))
        watch.violated(`faults have stopped, but there is no progress: ${running[0]?.requester.describe()}`)
      run(now + SLICE)
    }
  } catch (error) {
    if (!(error instanceof AskeeError) || error.code !== 'simulate/violated') throw error
    const about = `seed ${init.seed}, within a minute after ${(now / 1000).toFixed(0)} s, event ${log.count}`
    throw new AskeeError(error.code, `${error.message}\n${about}\n${log.last().join('\n')}`)
  }
  if (init.longTasks === undefined) return reportOf(mesh)
  const { donated, lost } = watch.donatedTime.totals(
    init.assurance === 'strict' ? 2 * init.f + 1 : init.f + 1,
  )
  return {
    ...reportOf(mesh),
    donated: { hours: ratio(donated, 3_600_000), lostPercent: ratio(100 * lost, donated) },
  }
}

function reportOf({ watch, log, circles }: VirtualMesh): MeshReport {
  const volunteers = circles.flatMap((circle) => circle.volunteers)
  const { tally, accusedNodes, liars } = watch
  const { tasks, accepted, wrongAccepted, undecided, replicas, lost, late, revocations, told, spread } = tally
  const honest = volunteers.filter(({ fault, id }) => fault === null && accusedNodes.has(id))
  return {
    events: log.count,
    eventLogHash: log.digest(),
    tasks,
    accepted,
    wrongAccepted,
    undecided,
    replicasPerTask: ratio(replicas, tasks),
    replicasAtEnd: ratio(late.replicas, late.tasks),
    lostPerTask: ratio(lost, tasks),
    liars: liars.size,
    liarsFound: [...liars].filter((node) => accusedNodes.has(node)).length,
    accused: accusedNodes.size,
    honestAccused: honest.length,
    revocations,
    revocationKnown: quantiles(told),
    revocationSpread: quantiles(spread),
    traffic: trafficOf(tally, volunteers.length + circles.length, tasks),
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
