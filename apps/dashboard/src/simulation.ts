import type { DesignStepView, SimulatedNodeView, SimulationEventView } from '@askee/client'

/** A node's state for one task: it was assigned the task, has answered (`committed`), or was proven wrong (`accused`). */
export type VoteState = 'assigned' | 'committed' | 'accused'

interface SimulatedTask {
  readonly id: string
  readonly workload: string
  readonly state: 'open' | 'accepted' | 'undecidable'
  /** Votes by node id. */
  readonly votes: Readonly<Record<string, VoteState>>
}

/** The state of a simulation, built from its events. */
export interface SimulationState {
  readonly nodes: readonly string[]
  readonly workloads: Readonly<Record<string, string>>
  readonly planned: number
  readonly tasks: ReadonlyMap<string, SimulatedTask>
  /** The finished steps and the machines of the design scenario. Empty in other simulations. */
  readonly steps: readonly DesignStepView[]
  readonly mesh: readonly SimulatedNodeView[]
  readonly report?: Extract<SimulationEventView, { type: 'report' }>['report']
  readonly failure?: string
}

export const EMPTY_SIMULATION: SimulationState = {
  nodes: [],
  workloads: {},
  planned: 0,
  tasks: new Map(),
  steps: [],
  mesh: [],
}

export function applySimulationEvent(
  simulation: SimulationState,
  event: SimulationEventView,
): SimulationState {
  switch (event.type) {
    case 'workers':
      return { ...simulation, nodes: event.nodes }
    case 'campaign': {
      const workloads = { ...simulation.workloads, [event.campaign]: event.workload }
      return { ...simulation, workloads, planned: simulation.planned + event.tasks }
    }
    case 'step':
      return { ...simulation, steps: [...simulation.steps, event.step] }
    case 'mesh':
      return { ...simulation, mesh: event.nodes }
    case 'report':
      return { ...simulation, report: event.report }
    case 'failed':
      return { ...simulation, failure: event.text }
    default: {
      const { task: id, campaign } = event
      const task = simulation.tasks.get(id) ?? { id, workload: campaign, state: 'open', votes: {} }
      return { ...simulation, tasks: new Map(simulation.tasks).set(id, after(task, event)) }
    }
  }
}

/** Counts a node's answers: one proven lie turns all of them from `same` into `other`, because none is relied on. */
export function countVotes({ tasks }: SimulationState, node: string): { same: number; other: number } {
  const count = (state: VoteState): number =>
    [...tasks.values()].filter(({ votes }) => votes[node] === state).length
  const [answers, lies] = [count('committed'), count('accused')]
  return lies === 0 ? { same: answers, other: 0 } : { same: 0, other: answers + lies }
}

type TaskEvent = Extract<SimulationEventView, { task: string }>

function after(task: SimulatedTask, event: TaskEvent): SimulatedTask {
  if (!('node' in event)) return { ...task, state: event.type }
  if (event.type === 'lease-lost') {
    const { [event.node]: _, ...votes } = task.votes
    return { ...task, votes }
  }
  return { ...task, votes: { ...task.votes, [event.node]: event.type } }
}
