import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { Agent } from '@askee/agent'

/** From this number of peers on, an agent's memory is mostly its heap. */
const CROWD_PEERS = 200
/** The time that an ended campaign usually needs to credit its volunteers and release its state. */
const SETTLE_MS = 1000
/** A campaign's end causes a full GC only after this much growth, so that many short campaigns share one pause. */
const MIN_GROWTH = 1.2

/**
 * Tunes V8's garbage collector for large inputs and results, which are buffers outside the heap.
 *
 * The young generation is kept at 1 MiB, so that the cheap minor GC runs often and frees those buffers early. This halves the
 * CPU time spent on a 1 MiB result and reduces memory use. The heap growth factor is raised, because a full GC would otherwise
 * run after every 7 MiB transferred.
 */
export function tuneGarbageCollection(): void {
  setFlagsFromString('--semi-space-growth-factor=1')
  setFlagsFromString('--heap-growing-percent=200')
}

/** Limits the memory that the raised growth factor costs a running agent. */
export function followAgentLoad(agent: Agent): void {
  lowerGrowthForCrowd(agent)
  collectAfterCampaigns(agent)
}

/** A large heap must not triple between full GCs. */
function lowerGrowthForCrowd({ mesh }: Agent): void {
  const unsubscribe = mesh.onPeer(() => {
    if (mesh.peers().length < CROWD_PEERS) return
    unsubscribe()
    setFlagsFromString('--heap-growing-percent=40')
  })
}

/** V8 would otherwise hold the garbage of hundreds of ended jobs, until the heap has tripled. */
function collectAfterCampaigns({ requester }: Agent): void {
  let liveBytes = usedBytes()
  let isScheduled = false
  let gc: (() => void) | undefined
  const collect = (): void => {
    isScheduled = false
    if (usedBytes() < MIN_GROWTH * liveBytes) return
    gc ??= exposeGarbageCollector()
    gc()
    liveBytes = usedBytes()
  }
  requester.onEvent(({ type }) => {
    if (type !== 'finished' || isScheduled) return
    isScheduled = true
    setTimeout(collect, SETTLE_MS).unref()
  })
}

/** The flag affects only the contexts that are created after it. */
function exposeGarbageCollector(): () => void {
  setFlagsFromString('--expose-gc')
  return runInNewContext('gc')
}

function usedBytes(): number {
  return getHeapStatistics().used_heap_size
}
