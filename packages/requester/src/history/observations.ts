import { classifyFailure } from '@askee/compute-protocol/failure-codes'
import type { LeaseId, NodeId, Timestamp } from '@askee/core'
import type { LeaseRole, LossCause, StoryStep } from '../api.ts'
import type { CoordinatorStep } from '../coordinator/machine.ts'
import { classifyLeaseLoss } from '../coordinator/state/blame.ts'
import type { CoordinatorEffect, CoordinatorEvent } from '../coordinator/state/events.ts'
import type { CoordinatorState, LeaseRecord } from '../coordinator/state/state.ts'

/** What a coordinator step shows: an event of a task, the phase that a lease is now in, or the end of a lease. */
export type Observation = { readonly at: Timestamp; readonly step: StoryStep } & Readonly<
  | { kind: 'event'; task: number; node: NodeId | null }
  | { kind: 'phase'; task: number; node: NodeId; lease: LeaseId }
  | { kind: 'end'; lease: LeaseId }
>

const LEASE_KEY_PREFIX = 'lease/'
const MAX_REASON_LENGTH = 300
const SETTLEMENTS = {
  accepted: { type: 'credited' },
  rejected: { type: 'rejected' },
  cancelled: { type: 'cancelled' },
} as const

/** Appends the observations of a step to `out`. Call it before the next step, which changes the state. */
export function observeStep(
  event: CoordinatorEvent,
  { state, effects, changes }: CoordinatorStep,
  out: Observation[],
): void {
  const at = event.now
  const add = (task: number, step: StoryStep, node: NodeId | null = null): void =>
    void out.push({ kind: 'event', at, step, task, node })
  const setPhase = (lease: LeaseRecord): void => {
    if (lease.isSettled) return
    out.push({
      kind: 'phase',
      at,
      step: { type: phaseOf(lease) },
      task: lease.task,
      node: lease.node,
      lease: lease.id,
    })
  }
  const end = (lease: LeaseId, step: StoryStep): void => void out.push({ kind: 'end', at, step, lease })

  if (event.type === 'resumed') state.leases.forEach(setPhase)
  else if (event.type === 'checkpoint-stored') add(event.task, { type: 'checkpoint' })
  else if (event.type === 'refereed')
    add(
      event.task,
      event.reference ? { type: 'refereed' } : { type: 'referee-failed', reason: event.failure ?? '' },
    )

  for (const effect of effects) {
    if (effect.type === 'assign')
      add(effect.task, { type: 'assigned', role: roleOf(state, effect.lease) }, effect.node)
    else if (effect.type === 'committed') {
      const { task, node, lease } = effect
      out.push({ kind: 'phase', at, step: { type: 'answered' }, task, node, lease })
    } else if (effect.type === 'settle') {
      const isExcluded = effect.outcome === 'cancelled' && state.nodes[effect.node]?.accused
      end(effect.lease, isExcluded ? toLoss('accused') : SETTLEMENTS[effect.outcome])
    } else if (effect.type === 'accused')
      add(effect.accusation.task, { type: 'accused' }, effect.accusation.node)
    else if (effect.type === 'lease-lost') {
      if (!state.leases.has(effect.lease)) end(effect.lease, toLoss(effect.reason))
    } else if ('task' in effect) {
      const step = toTaskStep(effect)
      if (step) add(effect.task, step)
    }
  }

  // The final loss of a lease that was away has no effect of its own.
  for (const { lease, reason } of lossesOf(event)) if (!state.leases.has(lease)) end(lease, toLoss(reason))
  for (const key of changes) {
    if (!key.startsWith(LEASE_KEY_PREFIX)) continue
    const id = key.slice(LEASE_KEY_PREFIX.length) as LeaseId
    const lease = state.leases.get(id)
    if (lease) setPhase(lease)
    else end(id, event.type === 'departed' ? toLoss(event.reason) : SETTLEMENTS.cancelled)
  }
}

function toTaskStep(effect: CoordinatorEffect): StoryStep | undefined {
  const { type } = effect
  if (type === 'accepted' || type === 'reopened') return { type }
  if (type === 'undecidable') return { type, reason: effect.reason.slice(0, MAX_REASON_LENGTH) }
  if (type === 'referee') return { type: 'referee-requested' }
  return type === 'dispute' ? { type: 'disputed' } : undefined
}

function phaseOf({ away, frozen, stage, isWaiting, isAuditor }: LeaseRecord) {
  if (away) return frozen ? 'frozen' : 'unreachable'
  if (stage !== 'live') return 'answered'
  if (isWaiting) return 'queued'
  return isAuditor ? 'audit' : 'computing'
}

function roleOf({ leases, tasks }: CoordinatorState, id: LeaseId): LeaseRole {
  const lease = leases.get(id)
  if (lease?.isProbe) return 'probe'
  if (lease?.isAuditor) return 'audit'
  const isStalled = (other: LeaseId): boolean | undefined =>
    leases.get(other)?.isReplaced ?? leases.get(other)?.away
  return lease && tasks[lease.task]?.leases.some(isStalled) ? 'backup' : 'replica'
}

function lossesOf(event: CoordinatorEvent): readonly { lease: LeaseId; reason: string }[] {
  if (event.type === 'refused') return event.refusals.map(({ lease, code }) => ({ lease, reason: code }))
  return event.type === 'lost' ? event.losses : []
}

function toLoss(reason: string): StoryStep {
  if (reason === 'not-needed') return SETTLEMENTS.cancelled
  return { type: 'lost', cause: causeOf(reason), reason: reason.slice(0, MAX_REASON_LENGTH) }
}

function causeOf(reason: string): LossCause {
  const [category, failure] = [classifyLeaseLoss(reason), classifyFailure(reason)]
  if (reason === 'accused') return 'excluded'
  if (category === 'misfit') return 'limits'
  if (category === 'rest') return 'returned'
  if (category === 'away' || reason === 'undelivered' || reason === 'forgotten') return 'connection'
  if (failure !== undefined) return failure === 'time' || failure === 'memory' ? failure : 'failed'
  if (reason.startsWith('consent/')) return 'consent'
  if (reason === 'expired' || reason === 'compute/expired') return 'time'
  return ['withheld', 'unknown-to-worker', 'output-missing'].includes(reason) ? 'withheld' : 'other'
}
