import { classifyProblem, type ProblemCause } from '@askee/client'
import { isRoutineCode } from '@askee/compute-protocol/failure-codes'
import {
  BoundedMap,
  type Clock,
  errorCode,
  errorText,
  isDiskFull,
  isErrorCode,
  type Milliseconds,
  type Timestamp,
} from '@askee/core'
import { DAY, MIB, MINUTE } from '@askee/core/units'
import type { WorkerJob } from '@askee/worker'

/** Why this machine last refused or failed a task of a job, or could not offer to work for it. */
export interface WorkProblem extends Partial<WorkerJob> {
  readonly cause: ProblemCause
  readonly code: string
  readonly message?: string
  /** When it first and last occurred. */
  readonly since: Timestamp
  readonly at: Timestamp
}

interface Entry extends WorkProblem {
  readonly stage: 'offer' | 'task'
  /** The free disk space after the failure, if the disk was full. */
  readonly freeBytes?: number
}

export interface WorkProblemComponents {
  readonly clock: Clock
  freeDiskBytes(): number
  /** Rejects if the sandbox does not start. */
  checkSandbox(): Promise<void>
}

const MAX_ENTRIES = 256
const MAX_MESSAGE_LENGTH = 300
/** A problem that has not recurred for this long no longer keeps the machine from work: requesters retry within a minute. */
export const RECURRENCE: Milliseconds = 5 * MINUTE
/** How long a problem is shown after its last occurrence, if nothing shows that it has gone. */
const RETENTION: Milliseconds = DAY
const SHORT_RETENTION: Milliseconds = 15 * MINUTE
/** A project with a full disk refuses each retry. Once the refusals end, its disk has been freed or the job has ended. */
const PROJECT_DISK_RETENTION: Milliseconds = 2 * MINUTE
/** These causes leave with their job, and so get the short retention. */
const CAUSES_OF_JOBS: readonly ProblemCause[] = ['time', 'memory', 'program', 'network']
/** If this much space was freed, the disk no longer counts as full, unless another task fails. */
const FREED_BYTES = 16 * MIB
const SANDBOX_CHECK_PERIOD: Milliseconds = 10_000

/** Remembers the causes of refused and failed tasks until they have gone (GOV-10). */
export class WorkProblems {
  readonly #components: WorkProblemComponents
  readonly #entries = new BoundedMap<string, Entry>(MAX_ENTRIES)
  /** Set while the sandbox fails its check. */
  #sandbox: WorkProblem | undefined
  #checking: Promise<string | null> | undefined
  #checkedAt: Milliseconds = Number.NEGATIVE_INFINITY

  constructor(components: WorkProblemComponents) {
    this.#components = components
  }

  /** @param reported the code that the requester gets */
  onTaskError(job: WorkerJob, reported: string, error?: unknown): void {
    const code = isDiskFull(error) ? 'blocks/disk-full' : reported
    this.#record('task', job, code, error)
    if (classifyProblem(code) === 'sandbox') this.#checkSandboxIfDue()
  }

  onOffer(job: WorkerJob, error?: unknown): void {
    if (error === undefined) {
      this.#entries.delete(keyOf('offer', job))
      // A project that takes an offer no longer excludes this machine, whichever job had turned it away.
      this.#delete(({ requester, cause }) => requester === job.requester && cause === 'rejected')
      return
    }
    // A refusal carries the other node's code.
    const inner = (error as { details?: { code?: unknown } }).details?.code
    const code = typeof inner === 'string' && isErrorCode(inner) ? inner : errorCode(error)
    // An offer is repeated, and a project that stays unreachable has a reason of its own.
    if (code !== undefined && classifyProblem(code) !== 'network') this.#record('offer', job, code, error)
  }

  /** A completed task ends the problems of its job, its project's failed transfers, and other problems that no longer recur. */
  onCompleted({ requester, campaign }: WorkerJob): void {
    const now = this.#components.clock.now()
    this.#delete((entry) => entry.campaign === campaign || now - entry.at >= RECURRENCE)
    this.#delete((entry) => entry.requester === requester && entry.cause === 'network')
  }

  /** Returns why the sandbox does not start, or null if it does. */
  checkSandbox(): Promise<string | null> {
    const { clock, checkSandbox } = this.#components
    this.#checking ??= checkSandbox()
      .then(
        () => {
          if (this.#sandbox !== undefined) this.#delete(({ cause }) => cause === 'sandbox')
          this.#sandbox = undefined
          return null
        },
        (error: unknown) => {
          this.#sandbox = this.#describe('sandbox/start', error, this.#sandbox)
          return errorText(error)
        },
      )
      .finally(() => {
        this.#checkedAt = clock.monotonic()
        this.#checking = undefined
      })
    return this.#checking
  }

  /** The problems that have not gone, the latest first. A sandbox that does not start precedes all others. */
  list(): WorkProblem[] {
    const now = this.#components.clock.now()
    this.#delete((entry) => now - entry.at >= getRetention(entry))
    this.#delete(
      ({ freeBytes }) =>
        freeBytes !== undefined && this.#components.freeDiskBytes() - freeBytes >= FREED_BYTES,
    )
    const entries = [...this.#entries.values()].reverse()
    if (this.#sandbox === undefined) return entries
    this.#checkSandboxIfDue()
    return [{ ...this.#sandbox, at: now }, ...entries.filter(({ cause }) => cause !== 'sandbox')]
  }

  #checkSandboxIfDue(): void {
    if (this.#components.clock.monotonic() - this.#checkedAt >= SANDBOX_CHECK_PERIOD) void this.checkSandbox()
  }

  #record(stage: Entry['stage'], job: WorkerJob, code: string, error: unknown): void {
    if (isRoutineCode(code)) return
    const key = keyOf(stage, job)
    const problem = this.#describe(code, error, this.#entries.get(key))
    const { requester, campaign } = job
    this.#entries.set(key, {
      ...problem,
      stage,
      requester,
      ...(campaign && { campaign }),
      ...(problem.cause === 'disk-full' && { freeBytes: this.#components.freeDiskBytes() }),
    })
  }

  #describe(code: string, error: unknown, earlier: WorkProblem | undefined): WorkProblem {
    const at = this.#components.clock.now()
    const same = earlier?.code === code ? earlier : undefined
    const text = error instanceof Error ? error.message : undefined
    const message = text?.slice(0, MAX_MESSAGE_LENGTH) ?? same?.message
    return { cause: classifyProblem(code), code, ...(message && { message }), since: same?.since ?? at, at }
  }

  #delete(hasGone: (entry: Entry) => boolean): void {
    for (const [key, entry] of this.#entries) if (hasGone(entry)) this.#entries.delete(key)
  }
}

function getRetention({ stage, cause, code }: Entry): Milliseconds {
  if (code === 'compute/journal') return PROJECT_DISK_RETENTION
  return stage === 'offer' || CAUSES_OF_JOBS.includes(cause) ? SHORT_RETENTION : RETENTION
}

function keyOf(stage: Entry['stage'], { requester, campaign }: WorkerJob): string {
  return `${stage}/${requester}/${campaign}`
}
