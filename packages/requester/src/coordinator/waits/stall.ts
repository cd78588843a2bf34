/** Condenses a campaign's wait reasons into the fields `stalled` and `stranded`. */

import type { Milliseconds } from '@askee/core'
import type { EventOf } from '../state/events.ts'
import type { CoordinatorState } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'
import { explainCampaign, NO_SURROUNDINGS } from './explain.ts'
import type { MachineReason, Surroundings, TaskReason } from './reasons.ts'

export interface VolunteerStall {
  readonly stalled?: 'no-volunteers' | 'few-volunteers' | 'volunteers-paused'
  readonly stranded?: number
}

/** A shorter lack of eligible nodes is routine, as when a node reconnects. */
const STRANDED_AFTER: Milliseconds = 10_000

/** No present machine can take the task. */
const SHORTAGES: readonly TaskReason[] = ['no-machine', 'another-machine', 'engine']
/** The task's machine does not work now. */
const ABSENCES: readonly TaskReason[] = ['frozen', 'paused', 'offline']
/** The task needs something else to happen first, and so says nothing about whether the campaign advances. */
const DEPENDENT: readonly TaskReason[] = ['confirmation', 'checker-rejects', 'held', 'storage']
/** The machine could take no task of the campaign. */
const UNUSABLE: readonly MachineReason[] = [
  'excluded',
  'consent-too-small',
  'consent-ended',
  'consent-ending',
  'low-reputation',
  'outdated',
  'offline',
]

export function findVolunteerStall(
  state: CoordinatorState,
  event: EventOf<'assign'>,
  turnedAway: Surroundings['turnedAway'],
  maxTests: number,
): VolunteerStall {
  const [tasks, machines] = [new Set<TaskReason>(), new Set<MachineReason>()]
  let stranded = 0
  // A stall depends neither on which job occupies a machine nor on the referee's queue.
  explainCampaign(state, event, { ...NO_SURROUNDINGS, turnedAway }, maxTests, {
    onTasks(first, count, { reason }) {
      tasks.add(reason)
      const { stuckSince } = first < state.nextFresh ? (state.tasks[first] as OpenTask) : state
      if (lacksVolunteer(reason) && event.now - (stuckSince ?? event.now) >= STRANDED_AFTER) stranded += count
    },
    onMachine: (_, { reason }) => void machines.add(reason),
  })
  const stalled = toStallCause([...tasks], [...machines])
  return { ...(stalled && { stalled }), ...(stranded > 0 && state.present.size > 0 && { stranded }) }
}

function toStallCause(tasks: TaskReason[], machines: MachineReason[]): VolunteerStall['stalled'] {
  const deciding = tasks.filter((reason) => !DEPENDENT.includes(reason))
  if (deciding.length === 0 || !deciding.every(lacksVolunteer)) return undefined
  if ([...tasks, ...machines].some((reason) => reason === 'paused' || reason === 'frozen'))
    return 'volunteers-paused'
  // The scheduler waits for an offline machine by choice while others could take over.
  const hasSpare = machines.some((reason) => reason === 'no-task' || reason === 'computing')
  if (hasSpare && !tasks.some((reason) => SHORTAGES.includes(reason))) return undefined
  return machines.every((reason) => UNUSABLE.includes(reason)) ? 'no-volunteers' : 'few-volunteers'
}

function lacksVolunteer(reason: TaskReason): boolean {
  return SHORTAGES.includes(reason) || ABSENCES.includes(reason)
}
