import type { StepContext } from './state/context.ts'
import type { CoordinatorEvent } from './state/events.ts'
import type { TaskRecord } from './state/task.ts'
import type { StateRecordKey } from './state/types.ts'
import { leasesOf } from './state/votes.ts'
/** Returns the invariant that a step has violated. It checks the tasks that the step changed; a sweep also checks the counts. */
export function findViolation(
  ctx: StepContext,
  event: CoordinatorEvent,
  changes: ReadonlySet<StateRecordKey>,
): string | undefined {
  const { state, effects } = ctx
  for (const effect of effects) {
    if (effect.type === 'accepted' && lacksQuorum(ctx, effect.task))
      return `task ${effect.task} was accepted without a quorum`
    if (effect.type !== 'assign') continue
    if (state.isHeld) return 'a held campaign assigned a lease'
    if (event.type === 'assign' && state.nodes[effect.node]?.accused) return 'an accused computer got a lease'
  }
  for (const key of changes) {
    const task = key.startsWith('task/') ? state.tasks[Number(key.slice('task/'.length))] : undefined
    const violation = task && checkTask(ctx, task)
    if (violation) return `task ${task.index} ${violation}`
  }
  if (state.phase !== 'running' && state.open > 0) return 'an ended campaign has an open task'
  if (event.type !== 'sweep') return undefined
  const counted = Object.values(state.nodes).reduce((sum, { inFlight }) => sum + inFlight, 0)
  const held = state.leases
    .values()
    .reduce((sum, { stage, away }) => sum + Number(stage === 'live' && !away), 0)
  return counted === held ? undefined : `the computers count ${counted} leases, but hold ${held}`
}

function lacksQuorum({ state, verification }: StepContext, index: number): boolean {
  const task = state.tasks[index]
  if (task?.status !== 'accepted' || !verification.arbiter.runsTasks || task.reference || task.soleLease)
    return false
  // An own node may have been accused later in the same step.
  return (
    task.witnesses.length <= state.config.f && !task.witnesses.some(({ node }) => state.nodes[node]?.isOwn)
  )
}

function checkTask({ state }: StepContext, task: TaskRecord): string | undefined {
  const leases = leasesOf(state, task)
  if (leases.length < task.leases.length) return 'lists a lease that does not exist'
  if (new Set(leases.map(({ node }) => node)).size < leases.length) return 'has two leases on one computer'
  return task.status === 'undecidable' && leases.length > 0 ? 'has ended, but has a lease' : undefined
}
