import { MAX_CAMPAIGN_DURATION } from '@askee/compute-protocol/manifest'
import { AskeeError, type Milliseconds, type NodeId } from '@askee/core'
import { createVirtualMesh, type VirtualMesh } from './light/mesh.ts'
import type { MeshInit } from './shared/projects.ts'
import { buildMeshReport, type MeshProgress, type MeshReport, type ProjectSummary } from './shared/report.ts'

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

/**
 * Runs the light model of a mesh with faults for `span`, then without faults until every started campaign is decided.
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
  const { counters, donatedTime: donated } = checker
  const projects = groups.map((group) => summarize(mesh, group))
  return buildMeshReport(init, {
    counters,
    donated,
    projects,
    log: { count: log.count, digest: log.digest() },
  })
}

function summarize({ checker }: VirtualMesh, group: VirtualMesh['groups'][number]): ProjectSummary {
  const { limit, peak, refused } = group.connections
  const names = group.volunteers.flatMap((volunteer) => volunteer.names)
  const liars = names.filter((id) => checker.liars.has(id))
  const isAccused = (id: NodeId): boolean => checker.accusedNodes.has(id)
  return {
    volunteers: group.volunteers.length,
    connections: { limit, peak, refused: refused.size },
    liars: liars.length,
    liarsFound: liars.filter(isAccused).length,
    accused: names.filter(isAccused).length,
    honestAccused: group.volunteers.filter(({ fault, id }) => fault === null && isAccused(id)).length,
  }
}
