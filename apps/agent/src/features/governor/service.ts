import { availableParallelism } from 'node:os'
import type { StateView } from '@askee/client'
import type { Mesh, Milliseconds, Startable, Timestamp } from '@askee/core'
import type { Freezer } from '@askee/freezer'
import {
  backOff,
  createGovernor,
  exceededPressures,
  type Governor,
  PRESSURE_THRESHOLDS,
  type Pressure,
  type Report,
  type UserOverride,
} from '@askee/governor'
import type { Libp2pMesh } from '@askee/network'
import { memoryPressure } from '@askee/profile'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { stateFile } from '../../runtime/state-file.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import type { AuditMonitor } from '../audit/monitor.ts'
import type { ComputeService } from '../compute/service.ts'
import { slotsFor, usableMemory } from '../compute/slots.ts'
import { consentReports, explanation, type Requesters, workReport } from './idle-reasons.ts'
import { createRulesService, type RulesService } from './rules-service.ts'

/** How often it is looked whether a pause is over and, while somebody listens, whether anything else changed. */
const LOOK_PERIOD_MS = 1000
const DRAIN_LOOK_MS = 250
const MIB = 1_048_576
/** A restart waits so long for tasks that run. Longer ones resume from their checkpoints. */
const DRAIN_MS = 600_000
/** And so long for results that are still to be shown: they are lost with the process. */
const SHOW_MS = 30_000
/** What others felt is a reason for so long: until it is looked at again, and a little more. */
const FELT_MS = 15_000

const wishSchema = z.union([
  z.strictObject({ type: z.literal('pause'), since: z.number(), until: z.number().nullable() }),
  z.strictObject({ type: z.literal('finish'), since: z.number(), anyway: z.number().optional() }),
  z.strictObject({ type: z.literal('run'), since: z.number(), until: z.number() }),
])
const keptSchema = z.strictObject({ wish: wishSchema.nullable() })

/** Whether this machine works now, for the control API. */
export interface GovernorService extends Startable {
  readonly governor: Pick<Governor, 'pause' | 'finish' | 'resume' | 'runAnyway'>
  readonly rulesService: RulesService
  state(): StateView
  /** Hears of every other state, and of tasks that begin and end. The returned function ends it. */
  onState(listener: (state: StateView) => void): () => void
  /** Takes nothing new until the process ends; resolves when nothing would be lost with it, or it took too long. */
  drain(): Promise<void>
}

export interface GovernorServiceParts {
  readonly mesh: Mesh & Pick<Libp2pMesh, 'directBytes'>
  readonly freezer: Freezer | null
  readonly watch: Pick<AuditMonitor, 'standing'>
  /** Whether only critical conversations go on. */
  readonly mode: () => 'normal' | 'paranoid'
}

/** The governor, what it is told, and what it holds the worker to. */
export function createGovernorService(
  base: AgentContext,
  { consents }: Pick<AgentStores, 'consents'>,
  { worker, requesterReputation }: Pick<ComputeService, 'worker' | 'requesterReputation'>,
  { mesh, freezer, watch, mode }: GovernorServiceParts,
): GovernorService {
  const { clock, timers, init } = base
  let isDraining = false
  const file = stateFile(base, 'governor', keptSchema)
  const governor = createGovernor({
    clock,
    admit(work) {
      if (work === 'frozen') freezer?.freeze()
      else freezer?.thaw()
      worker.admit(work)
    },
    memory: {
      read(): UserOverride | null {
        const kept = file.read()
        // Somebody wished something, and nobody knows what: no work until the person says so.
        if (kept === 'damaged') return { type: 'pause', since: clock.now(), until: null }
        return kept?.wish ?? null
      },
      write: (wish) => file.write({ wish }),
    },
  })

  let tooHot: readonly Report[] = []
  let felt: readonly Report[] = []
  /** Per cent of all processors that the rules allow, and of that what others do not feel. */
  let allowed = 100
  let unfelt = 100
  const isAnyway = (): boolean => governor.verdict().reasons.some(({ code }) => code === 'person/run-anyway')
  const taskBytes = (): number =>
    Math.max(
      0,
      ...consents.list().map(({ live, terms }) => (live ? terms.permissions.resources.ramMbMax * MIB : 0)),
    )
  const share = (): void => {
    const percent = isAnyway() ? 100 : allowed
    worker.limit((percent * unfelt) / 100)
    if (init.slots === 'by-rules' && percent > 0) {
      worker.setSlots(slotsFor(percent, availableParallelism(), usableMemory(), taskBytes()))
    }
  }
  const safetyReports = (): readonly Report[] => [
    ...(watch.standing.alarms().length > 0 ? [explanation('safety/log-held')] : []),
    ...tooHot,
    ...felt,
  ]
  const rulesService = createRulesService(base, {
    datagrams: () => mesh.directBytes(),
    onJudgement({ safety, rules, processor }) {
      tooHot = safety
      allowed = processor
      share()
      governor.report('safety', safetyReports())
      governor.report('rules', rules)
    },
  })

  const feel = (late: number): void => {
    // What others feel while all tasks stand still does not come from them.
    if (governor.verdict().admitted === 'frozen') return
    const pressure = { late, memory: memoryPressure() }
    unfelt = backOff(unfelt, pressure)
    felt = feltReports(pressure, clock.now() + FELT_MS)
    share()
    governor.report('safety', safetyReports())
  }

  /** Tasks stand still already; whether they stay so is for the rules to say. */
  const touched = (at: Timestamp): void => {
    rulesService.touched(at)
    if (governor.verdict().admitted !== 'frozen') freezer?.thaw()
  }
  const heed = (): void => {
    freezer?.heed(!isAnyway())
    share()
  }

  const state = (): StateView => {
    const leases = worker
      .status()
      .leases.filter((lease) => lease.state === 'running' || lease.state === 'fetching')
    const entries = consents.list()
    governor.report('consent', consentReports(entries, clock.now()))
    governor.report('stop', [
      ...(mode() === 'paranoid' ? [explanation('stop/paranoid')] : []),
      ...(isDraining ? [{ ...explanation('stop/restart'), action: 'finish' as const }] : []),
    ])
    governor.report('safety', safetyReports())
    const peers = new Set(mesh.peers())
    const requesters: Requesters = {
      isConnected: (requester) => peers.has(requester),
      hasUncovered: (requester) => worker.hasUncovered(requester),
      reputation: requesterReputation,
    }
    governor.report('work', [workReport(entries, requesters)])
    governor.run(leases.length)
    const { admitted: _, reasons, next, ...verdict } = governor.verdict()
    return {
      ...verdict,
      next: next === null ? null : rulesService.opening(next),
      reasons: [...reasons],
      running: leases.map(({ lease, campaign, requester, purpose, kind, since, wallTime, ends, consent }) => {
        const entry = entries.find(({ tokens }) => tokens.includes(consent))
        const name = entry?.manifest.name ?? null
        const time = { since, limitMs: wallTime, ends }
        return { lease, campaign, requester, name, purpose, kind, ...time, consent: entry?.id ?? consent }
      }),
    }
  }

  const listeners = new Set<(state: StateView) => void>()
  let told = ''
  const look = (): void => {
    // Also without listeners: the end of a pause lets work in.
    if (listeners.size === 0) return void governor.verdict()
    const now = state()
    const text = JSON.stringify(now)
    if (text === told) return
    told = text
    for (const listener of listeners) listener(now)
  }
  let end = (): void => {}
  return {
    governor,
    rulesService,
    state,
    onState(listener) {
      // Later ones hear of what changed while nobody listened.
      if (told === '') told = JSON.stringify(state())
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    async drain() {
      isDraining = true
      state()
      const wait = async (stages: readonly string[], patience: Milliseconds): Promise<void> => {
        const giveUp = clock.monotonic() + patience
        const isOver = () => worker.status().leases.every((lease) => stages.includes(lease.state))
        while (!isOver() && clock.monotonic() < giveUp) await timers.sleep(DRAIN_LOOK_MS)
      }
      await wait(['committed', 'revealed'], DRAIN_MS)
      await wait(['revealed'], SHOW_MS)
    },
    async start() {
      end()
      await rulesService.start()
      const ends = [
        timers.every(LOOK_PERIOD_MS, look),
        governor.onChange(() => queueMicrotask(look)),
        governor.onChange(() => queueMicrotask(heed)),
        freezer?.onInput(touched),
        freezer?.onLate(feel),
      ]
      heed()
      end = () => {
        for (const one of ends) one?.()
      }
    },
    async stop() {
      end()
      await rulesService.stop()
    },
  }
}

/** Work goes on, and takes less. */
function feltReports(pressure: Pressure, until: Timestamp): readonly Report[] {
  return exceededPressures(pressure).map((key) => ({
    code: `safety/felt-${key}`,
    until,
    measured: Math.round(pressure[key] ?? 0),
    threshold: PRESSURE_THRESHOLDS[key],
    action: 'work',
  }))
}
