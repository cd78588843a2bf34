import type { AdmissionMode } from '@askee/compute-protocol/admission'
import type { Milliseconds } from '@askee/core'
import { type CoordinatorPolicy, DEFAULT_COORDINATOR_POLICY } from './coordinator/state/state.ts'

/** Options of a requester. All times in milliseconds; the defaults suit the open internet. */
export interface RequesterInit {
  /** Path of the journal's database file, or `:memory:`. */
  readonly journal: string
  /** This node's Askee version. In campaigns that require software claims, older nodes get no work. Default 0.0. */
  readonly version?: string
  /** Who may take part until the researcher chooses a mode. Default `any-invitation`. */
  readonly admission?: AdmissionMode
  /** Scheduling timeouts and limits. Each campaign keeps the policy that it was submitted with. */
  readonly policy?: Partial<CoordinatorPolicy>
  /** How long events are batched before they are journaled. Default 5. */
  readonly commitPeriod?: Milliseconds
  /** Interval between checks for deadlines and silent workers. Default 200. */
  readonly sweepPeriod?: Milliseconds
  /** A lease without a heartbeat for this long is lost, unless its node was recently late. Default 5,000: five heartbeats. */
  readonly silence?: Milliseconds
  /** How long a disconnected worker has to reconnect. Default 1,500. */
  readonly disconnectGrace?: Milliseconds
  /** How long a worker may take to answer one request. The time grows for a slow worker. Default 5,000. */
  readonly requestTimeout?: Milliseconds
  /** How long reveals and settlements are retried, and the delay before the first retry. Defaults 8,000 and 300. */
  readonly retryFor?: Milliseconds
  readonly retryDelay?: Milliseconds
  /** Minimum and maximum interval between announcements of a campaign. Defaults 1,000 and 60,000. */
  readonly announceFirst?: Milliseconds
  readonly announceLongest?: Milliseconds
  /** Maximum number of registered nodes per campaign. Default 100,000. */
  readonly maxNodes?: number
  /** Maximum total size of stored checkpoints. At the limit, tasks keep their older checkpoints. Default 512 MiB. */
  readonly checkpointBytes?: number
  /** How many tasks the referee computes at once, for all campaigns together. Default 2. */
  readonly refereeCpus?: number
  /** The memory for these tasks. One task may always run. Default 4 GiB. */
  readonly refereeMemoryBytes?: number
}

export type ResolvedRequesterInit = Required<Omit<RequesterInit, 'policy'>> & { policy: CoordinatorPolicy }

const MAX_RETRY_FACTOR = 8

/** The delay before a request is retried. It doubles with each earlier failure. */
export function retryDelayOf({ retryDelay }: ResolvedRequesterInit, failures: number): Milliseconds {
  return retryDelay * Math.min(MAX_RETRY_FACTOR, 2 ** failures)
}

/** The referee's default share of a machine's CPUs: half, but two if there are that many. */
export function refereeCpusOf(cpus: number): number {
  return Math.min(cpus, Math.max(2, Math.floor(cpus / 2)))
}

export function resolveRequesterInit(init: RequesterInit): Readonly<ResolvedRequesterInit> {
  return {
    version: '0.0',
    admission: 'any-invitation',
    commitPeriod: 5,
    sweepPeriod: 200,
    silence: 5000,
    disconnectGrace: 1500,
    requestTimeout: 5000,
    retryFor: 8000,
    retryDelay: 300,
    announceFirst: 1000,
    announceLongest: 60_000,
    maxNodes: 100_000,
    checkpointBytes: 512 * 1024 ** 2,
    refereeCpus: 2,
    refereeMemoryBytes: 4 * 1024 ** 3,
    ...init,
    policy: { ...DEFAULT_COORDINATOR_POLICY, ...init.policy },
  }
}
