import type { CampaignId, Milliseconds, NodeId } from '@askee/core'
import type { MachineReason, TaskReason } from '../coordinator/waits/reasons.ts'

/** The tasks or machines that have one reason. */
export interface WaitGroup<Reason, Example> {
  readonly reason: Reason
  count: number
  /** The placement filters and decision rules that gave the reason. */
  readonly rules: string[]
  /** The first few members. */
  readonly examples: Example[]
}

/** The connected volunteers whose latest task or offer ended with one error code. */
export interface VolunteerProblem {
  readonly code: string
  readonly count: number
}

interface Machine {
  readonly node: NodeId
  readonly name?: string
}

/** What a job's open tasks wait for, and what each machine does for it. Obstacles come first. */
export interface JobWaits {
  readonly tasks: WaitGroup<TaskReason, { readonly campaign: CampaignId; readonly index: number }>[]
  readonly machines: WaitGroup<MachineReason, Machine>[]
  /** Absent if there are none. These machines are also among `machines`. */
  readonly problems?: (VolunteerProblem & { readonly examples: Machine[] })[]
  /** What a consent must cover. Absent if the job has ended. */
  readonly needs?: {
    readonly purpose: string
    readonly kind: string
    readonly memoryBytes: number
    /** Absent if any time limit suffices. */
    readonly durationMs?: Milliseconds
  }
}
