import { availableParallelism } from 'node:os'
import type { NodeStatusView, WorkStateView } from '@askee/client'
import { isBlockedPath } from '@askee/client'
import type { Mesh, Milliseconds, NodeId, Startable, Timestamp } from '@askee/core'
import { openStateFile } from '@askee/data-directory'
import type { InvitationService } from '@askee/discovery'
import type { Freezer } from '@askee/idle/freezer'
import {
  computeTransferAllowance,
  createGovernor,
  findExceededPressureThresholds,
  type Governor,
  nextBackoffPercent,
  PRESSURE_THRESHOLDS,
  type ReportedReason,
  type SystemPressure,
  type UserOverride,
} from '@askee/idle/governor'
import { percentDuringOverride } from '@askee/idle/governor/rules'
import { createOwnTrafficCounter, createSleepInhibitor, readMemoryPressure } from '@askee/idle/profile'
import type { Libp2pMesh } from '@askee/network'
import type { Standing } from '@askee/requester'
import { calculateSlotLimits } from '@askee/worker'
import { z } from 'zod'
import { toTransfersField } from '../../http/transfer-views.ts'
import type { AgentContext } from '../../runtime/context.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import type { AuditMonitor } from '../audit/monitor.ts'
import type { ComputeService } from '../compute/service.ts'
import { usableMemoryBytes } from '../compute/slots.ts'
import { addOwnNetworkReasons } from '../invitations/own-network.ts'
import {
  addProblem,
  addStandings,
  addUncoveredCause,
  createIdleReason,
  explainMissingConsent,
  explainWhyNoTasks,
  isRepairSettled,
} from './idle-reasons.ts'
import { createRulesService, type RulesService } from './rules-service.ts'
import { createRecentWorkDetector } from './stay-awake.ts'
import { monthlyTrafficSchema, openTrafficLedger } from './traffic.ts'

/** The interval between checks for the end of a pause and, if anyone has subscribed, for state changes. */
const POLL_INTERVAL_MS = 1000
const DRAIN_POLL_MS = 250
/** How long a restart waits for running tasks to finish. Unfinished tasks later resume from their checkpoints. */
const DRAIN_TIMEOUT_MS = 600_000
/** How long a restart waits for the worker to reveal its committed results, which are lost when the process exits. */
const REVEAL_TIMEOUT_MS = 30_000
/** How long a system overload is shown as the reason for slowing down. It slightly exceeds the interval between measurements. */
const PRESSURE_REPORT_MS = 15_000

const keepTrafficRules = z.boolean().optional()
const overrideSchema = z.union([
  z.strictObject({ type: z.literal('pause'), since: z.number(), until: z.number().nullable() }),
  z.strictObject({
    type: z.literal('finish'),
    since: z.number(),
    anyway: z.number().optional(),
    keepTrafficRules,
  }),
  z.strictObject({ type: z.literal('run'), since: z.number(), until: z.number(), keepTrafficRules }),
])
const stateSchema = z.strictObject({ wish: overrideSchema.nullable() })

/** Decides whether this machine works now, and reports why. */
export interface GovernorService extends Startable {
  readonly governor: Pick<Governor, 'pause' | 'finish' | 'resume' | 'runAnyway'>
  readonly rulesService: RulesService
  state(): WorkStateView
  traffic(): NodeStatusView['traffic']
  stayAwake(): NodeStatusView['stayAwake']
  /** Subscribes to state changes, including tasks that start and end. Returns a function that unsubscribes. */
  onState(listener: (state: WorkStateView) => void): () => void
  /** Stops accepting tasks for good. Resolves when exiting would lose no work, or after a timeout. */
  drain(): Promise<void>
}

export interface GovernorServiceComponents {
  readonly mesh: Mesh & Pick<Libp2pMesh, 'directBytes' | 'pathTo' | 'firstPeers'>
  readonly freezer: Freezer | null
  readonly watch: Pick<AuditMonitor, 'health'>
  /** Returns the current mode. No tasks run in paranoid mode. */
  readonly mode: () => 'normal' | 'paranoid'
  /** Whether an impostor alarm about the project is open. */
  readonly isSuspected: (project: NodeId) => boolean
}

/** Connects the governor to its inputs, and applies its verdict to the worker. */
export function createGovernorService(
  base: AgentContext,
  { consents }: Pick<AgentStores, 'consents'>,
  {
    worker,
    workProblems,
    requesterReputation,
    invitations,
  }: Pick<ComputeService, 'worker' | 'workProblems' | 'requesterReputation'> & {
    readonly invitations: Pick<InvitationService, 'peersOf'>
  },
  { mesh, freezer, watch, mode, isSuspected }: GovernorServiceComponents,
): GovernorService {
  const { clock, timers, init } = base
  let isDraining = false
  /** The worker starts before this service, and must not run its stored tasks until the rules apply. */
  let hasRules = false
  const file = openStateFile(base, 'governor', stateSchema)
  const governor = createGovernor({
    clock,
    admit(work) {
      if (work === 'frozen') freezer?.freeze()
      else freezer?.thaw()
      worker.admit(hasRules ? work : 'nothing')
    },
    memory: {
      read(): UserOverride | null {
        const stored = file.read()
        // The user's override is unreadable, so pause until the user resumes.
        if (stored === 'damaged') return { type: 'pause', since: clock.now(), until: null }
        return stored?.wish ?? null
      },
      write: (override) => file.write({ wish: override }),
    },
  })

  let tooHot: readonly ReportedReason[] = []
  let underPressure: readonly ReportedReason[] = []
  /** The percentage of all CPUs that the rules allow. While the system is overloaded, tasks get only `backOffPercent` of that. */
  let allowed = 100
  let backOffPercent = 100
  const isAnyway = (): boolean => governor.verdict().reasons.some(({ code }) => code === 'person/run-anyway')
  const applyLimits = (): void => {
    const percent = isAnyway() ? percentDuringOverride(rulesService.rules(), allowed) : allowed
    worker.limit((percent * backOffPercent) / 100)
    if (init.slots === 'by-rules' && percent > 0) {
      const { slots, memoryBytes } = calculateSlotLimits(percent, availableParallelism(), usableMemoryBytes())
      worker.setSlots(slots, memoryBytes)
    }
  }
  const safetyReports = (): readonly ReportedReason[] => [
    ...(watch.health.alarms().length > 0 ? [createIdleReason('safety/log-held')] : []),
    ...(base.secrets.damage.stopsWork()
      ? [{ ...createIdleReason('safety/data-damaged'), action: 'stop' as const }]
      : []),
    ...tooHot,
    ...underPressure,
  ]
  const sockets = createOwnTrafficCounter()
  const traffic = openTrafficLedger({
    ...base,
    file: openStateFile(base, 'traffic', monthlyTrafficSchema),
    // The sockets miss work that passes through a proxy or tunnel on this machine.
    transferred: () => Math.max(sockets.bytes() + mesh.directBytes(), worker.transferredBytes()),
  })
  const monthBytes = (): number => traffic.update().monthBytes
  const limitTransfers = (): void =>
    worker.limitTransfers(
      computeTransferAllowance(
        rulesService.rules(),
        monthBytes,
        governor.verdict(),
        governor.override(),
        clock.now(),
      ),
    )
  const rulesService = createRulesService(base, {
    datagrams: () => mesh.directBytes(),
    monthBytes,
    onEvaluation({ safety, rules, processor }) {
      tooHot = safety
      allowed = processor
      applyLimits()
      governor.report('safety', safetyReports())
      governor.report('rules', rules)
      limitTransfers()
      if (hasRules) return
      hasRules = true
      worker.admit(governor.verdict().admitted)
    },
  })

  const onPressure = (late: number): void => {
    // Pressure while all tasks are frozen has another cause.
    if (governor.verdict().admitted === 'frozen') return
    const pressure = { late, memory: readMemoryPressure() }
    backOffPercent = nextBackoffPercent(backOffPercent, pressure)
    underPressure = pressureReports(pressure, clock.now() + PRESSURE_REPORT_MS)
    applyLimits()
    governor.report('safety', safetyReports())
  }

  /** Handles user input. The freezer has already frozen the tasks, and the rules decide whether they stay frozen. */
  const onInput = (at: Timestamp): void => {
    rulesService.recordInput(at)
    if (governor.verdict().admitted !== 'frozen') freezer?.thaw()
  }
  const onVerdictChange = (): void => {
    freezer?.heed(!isAnyway())
    limitTransfers()
    applyLimits()
  }

  const state = (): WorkStateView => {
    const leases = worker
      .status()
      .leases.filter((lease) => lease.state === 'running' || lease.state === 'fetching')
    const entries = consents.list()
    base.secrets.damage.remove((one) => isRepairSettled(one, entries, governor.override()?.type === 'pause'))
    governor.report('consent', explainMissingConsent(entries, clock.now(), isSuspected))
    governor.report('stop', [
      ...(mode() === 'paranoid' ? [createIdleReason('stop/paranoid')] : []),
      ...(isDraining ? [{ ...createIdleReason('stop/restart'), action: 'finish' as const }] : []),
    ])
    governor.report('safety', safetyReports())
    const idleReason = explainWhyNoTasks(entries, {
      isConnected: (requester) => mesh.isConnected(requester),
      isBlocked: (requester) => isBlockedPath(mesh.pathTo(requester)),
      hasUncovered: (requester) => worker.hasUncovered(requester),
      reputation: requesterReputation,
    })
    const transfers = worker.transfers()
    const isTransferring = transfers.some(({ peer }) => mesh.isConnected(peer))
    governor.report('work', [isTransferring ? createIdleReason('work/transferring') : idleReason])
    governor.run(leases.length)
    const { admitted: _, reasons, next, ...verdict } = governor.verdict()
    const standingWith = (requester: NodeId): Standing | undefined => worker.restrictionBy(requester)
    const withOwnNetwork = addOwnNetworkReasons(reasons, {
      entries,
      mesh,
      peersOf: (invitation) => invitations.peersOf(invitation),
      hasWorkedFor: (requester) => worker.status().worked.has(requester),
    })
    const explained = addStandings(withOwnNetwork, entries, standingWith).map((reason) =>
      addUncoveredCause(reason, entries, (requester) => worker.uncoveredWork(requester)),
    )
    return {
      ...verdict,
      ...toTransfersField(transfers),
      damage: base.secrets.damage.view(),
      next:
        next === null ||
        explained[0]?.code.startsWith('admission/') ||
        explained[0]?.code === 'work/own-network'
          ? null
          : rulesService.nextAllowedTime(next),
      reasons: addProblem(explained, workProblems.list(), {
        entries,
        leases,
        standingWith,
        now: clock.now(),
      }),
      running: leases.map(({ lease, campaign, requester, purpose, kind, since, wallTime, ends, consent }) => {
        const entry = entries.find(({ tokens }) => tokens.includes(consent))
        const name = entry?.manifest.name ?? null
        const time = { since, limitMs: wallTime, ends }
        return { lease, campaign, requester, name, purpose, kind, ...time, consent: entry?.id ?? consent }
      }),
    }
  }

  const inhibitor = createSleepInhibitor(base, 'Askee is computing for a project')
  const hasRecentWork = createRecentWorkDetector(clock, () => worker.status())
  const applyStayAwake = (): void => {
    const isWanted = rulesService.rules().stayAwake === true
    // Frozen tasks count: they continue or are stopped within minutes.
    inhibitor.set(isWanted && governor.verdict().admitted !== 'nothing' && hasRecentWork())
  }

  const listeners = new Set<(state: WorkStateView) => void>()
  let lastEmitted = ''
  /** Counts results and verdicts, because a short task can start and end between two polls. */
  let outcomes = 0
  const poll = (): void => {
    applyStayAwake()
    if (worker.transfers().some(({ limit }) => limit === 'line' || limit === 'consent')) freezer?.watch()
    // Evaluate even without listeners, because the end of a pause admits work.
    if (listeners.size === 0) return void governor.verdict()
    const now = state()
    const text = toChangeKey(now, outcomes)
    if (text === lastEmitted) return
    lastEmitted = text
    for (const listener of listeners) listener(now)
  }
  let unsubscribe = (): void => {}
  return {
    governor,
    rulesService,
    state,
    traffic() {
      const cap = rulesService.rules().traffic
      return { ...traffic.update(), capBytes: cap === undefined ? null : Math.round(cap * 1e9) }
    },
    stayAwake: () => (rulesService.rules().stayAwake ? inhibitor.state() : undefined),
    onState(listener) {
      // Only the first listener sets the baseline, so later ones receive the changes that happened without listeners.
      if (lastEmitted === '') lastEmitted = toChangeKey(state(), outcomes)
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    async drain() {
      isDraining = true
      state()
      const wait = async (stages: readonly string[], timeout: Milliseconds): Promise<void> => {
        const deadline = clock.monotonic() + timeout
        const isOver = () => worker.status().leases.every((lease) => stages.includes(lease.state))
        while (!isOver() && clock.monotonic() < deadline) await timers.sleep(DRAIN_POLL_MS)
      }
      await wait(['queued', 'committed', 'revealed'], DRAIN_TIMEOUT_MS)
      await wait(['queued', 'revealed'], REVEAL_TIMEOUT_MS)
    },
    async start() {
      unsubscribe()
      await rulesService.start()
      const subscriptions = [
        timers.every(POLL_INTERVAL_MS, poll),
        governor.onChange(() => queueMicrotask(poll)),
        governor.onChange(() => queueMicrotask(onVerdictChange)),
        worker.onCompleted(() => outcomes++),
        worker.onSettled(() => outcomes++),
        freezer?.onInput(onInput),
        freezer?.onLate(onPressure),
      ]
      onVerdictChange()
      unsubscribe = () => {
        for (const one of subscriptions) one?.()
      }
    },
    async stop() {
      unsubscribe()
      await rulesService.stop()
      inhibitor.set(false)
      traffic.save()
      sockets.close()
    },
  }
}

/** Leaves out the transfers' figures, which change every second. Clients poll for those. */
function toChangeKey({ transfers = [], ...state }: WorkStateView, outcomes: number): string {
  return JSON.stringify([
    state,
    outcomes,
    transfers.map(({ direction, kind, limit }) => `${direction}/${kind}/${limit}`).sort(),
  ])
}

/** Returns a report for each measure of system overload that exceeds its threshold. Work continues at a lower CPU share. */
function pressureReports(pressure: SystemPressure, until: Timestamp): readonly ReportedReason[] {
  return findExceededPressureThresholds(pressure).map((key) => ({
    code: `safety/felt-${key}`,
    until,
    measured: Math.round(pressure[key] ?? 0),
    threshold: PRESSURE_THRESHOLDS[key],
    action: 'work',
  }))
}
