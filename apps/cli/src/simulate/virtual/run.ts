import {
  type MeshInit,
  type MeshProgress,
  type MeshReport,
  simulateMesh,
  simulateRealMesh,
} from '@askee/simulator'
import { supportsAnsi } from '../../terminal/output.ts'

/** From this size on, a light model stands in for the product's requester and worker, which would take hours. */
const MIN_MODELED_NODES = 10_000
/** Interval between progress updates. */
const PROGRESS_MS = 2_000

export interface VirtualReport extends MeshReport, Omit<MeshInit, 'span' | keyof MeshReport> {
  readonly hours: number
  /** Events per second of CPU time. */
  readonly eventsPerSecond: number
  readonly wallSeconds: number
  /** Peak resident memory of the process. */
  readonly memoryMb: number
}

/**
 * Simulates a mesh in virtual time, and prints progress on standard error.
 * @throws AskeeError `simulate/violated` if the simulation breaks an invariant
 */
export async function simulateVirtually(init: MeshInit): Promise<VirtualReport> {
  const begun = performance.now()
  const usage = process.cpuUsage()
  const isFancyHere = supportsAnsi(process.stderr)
  let reportedAt = begun
  const onProgress = ({ now, events, accepted }: MeshProgress): void => {
    const wall = performance.now()
    if (wall - reportedAt < PROGRESS_MS) return
    reportedAt = wall
    const [minutes, all] = [now / 60_000, init.span / 60_000]
    const part =
      minutes < all
        ? `${minutes.toFixed(0)} of ${all.toFixed(0)} virtual minutes`
        : `recovering for ${(minutes - all).toFixed(0)} virtual minutes`
    const rate = Math.round((1000 * events) / (wall - begun))
    const line = `${part}, ${events} events (${rate}/s), ${accepted} results accepted`
    process.stderr.write(isFancyHere ? `\r\x1b[K${line}` : `${line}\n`)
  }
  const report = await (init.nodes < MIN_MODELED_NODES ? simulateRealMesh : simulateMesh)(init, onProgress)
  if (isFancyHere) process.stderr.write('\r\x1b[K')
  const seconds = (performance.now() - begun) / 1000
  const { user, system } = process.cpuUsage(usage)
  const { span, ...setting } = init
  return {
    ...setting,
    hours: span / 3_600_000,
    ...report,
    eventsPerSecond: Math.round((1e6 * report.events) / (user + system)),
    wallSeconds: Number(seconds.toFixed(1)),
    memoryMb: Math.round(process.resourceUsage().maxRSS / 1024),
  }
}
