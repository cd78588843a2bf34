import { causeOf, isVolunteerLimit } from './failures.ts'

/**
 * What a lost lease says about its node.
 * - `failure`: its own doing; counts against the node at this task, and against the task.
 * - `strike`: perhaps its doing, perhaps the network's: it gets less and waits longer, but is never shut out for it.
 * - `rest`: it has too much to do.
 * - `misfit`: it can never do this task under its consent, and has to wait longer and longer for others until it does one.
 * - `away`: the node cannot be reached, asleep perhaps, or its tasks stand still; its answer still counts when it comes back in time.
 * - `none`: nobody's doing.
 */
export type Blame = 'failure' | 'strike' | 'rest' | 'misfit' | 'away' | 'none'

/** Reasons of the requester and codes of workers that are the worker's own failures. */
const FAILURES: ReadonlySet<string> = new Set([
  // Heard of until the end, and never committed.
  'expired',
  'compute/expired',
  'compute/internal',
  // Committed and not shown.
  'withheld',
  'unknown-to-worker',
  'output-missing',
])
const RESTS: ReadonlySet<string> = new Set([
  'compute/busy',
  // The disk that its owner allows is taken now.
  'consent/storage',
  'compute/duplicate',
  'compute/overdue',
  // It waited behind a long task, and another node may start it sooner.
  'compute/queued',
  'mesh/rate-limited',
  'blocks/full',
])
const ABSENCES: ReadonlySet<string> = new Set([
  'disconnected',
  'silent',
  'mesh/timeout',
  'mesh/unreachable',
  // A person uses the machine.
  'frozen',
  // The machine fell asleep or was shut down during a long task.
  'interrupted',
])
/** Normal events in the life of a volunteer's machine. */
const BLAMELESS: ReadonlySet<string> = new Set(['frozen', 'interrupted', 'compute/queued'])
const NOBODYS: ReadonlySet<string> = new Set(['accused', 'not-needed', 'undelivered'])

/**
 * Only what the node itself did wrong may count against it at a task: an honest node loses leases too, to broken
 * connections, restarts and consents that end, and must be asked again, else a task runs out of nodes (CMP-4).
 * @param reason a reason of this requester, or the code that the worker or the mesh gave
 */
export function blameOf(reason: string): Blame {
  if (FAILURES.has(reason) || /^(fault|wasm|codec|signature)\//.test(reason)) return 'failure'
  if (RESTS.has(reason)) return 'rest'
  if (ABSENCES.has(reason)) return 'away'
  if (reason === 'consent/storage-never' || isVolunteerLimit(reason)) return 'misfit'
  if (NOBODYS.has(reason) || reason.startsWith('consent/')) return 'none'
  return 'strike'
}

/** Whether the loss says nothing about the node: it was interrupted, or the task itself is too large or malformed. */
export function isBlameless(reason: string): boolean {
  return BLAMELESS.has(reason) || (causeOf(reason) ?? 'engine') !== 'engine'
}

/**
 * What a lost lease says about how reliable its node is; undefined where it says nothing. Who ends a consent or uses the own computer
 * did nothing wrong.
 */
export function mishapOf(reason: string): 'late' | 'absent' | 'declined' | undefined {
  if (isBlameless(reason)) return undefined
  switch (blameOf(reason)) {
    case 'failure':
    case 'strike':
      return 'late'
    case 'away':
      return 'absent'
    case 'rest':
      return 'declined'
    default:
      return undefined
  }
}
