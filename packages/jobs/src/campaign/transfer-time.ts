/** The note on a job whose data may take longer than its computing. */
import type { NodeStatusView } from '@askee/client'
import type { Milliseconds } from '@askee/core'
import { formatBitRate, formatDataSize, formatDuration } from '@askee/core/text'
import { type JobNotice, note } from '../events.ts'
import type { JobHost } from '../host.ts'

/** Less data is not worth the requests for an estimate, and a shorter transfer is not worth a note. */
const MIN_BYTES = 1e6
const MIN_TIME: Milliseconds = 30_000
/** Tasks are assumed to compute for at least this long. */
const MIN_TASK_TIME: Milliseconds = 1000
const BYTES_PER_MEGABIT = 125_000

export interface JobData {
  readonly purpose: string
  readonly tasks: number
  readonly replicas: number
  /** The size of all inputs together. */
  readonly inputBytes: number
  /** The size of the program and the shared files, which every volunteer needs. */
  readonly commonBytes: number
  /** A task's limit on CPU time. */
  readonly maxTaskTime: Milliseconds
}

/**
 * Estimates how long a job's data takes to reach its volunteers. The computing time is unknown before a task has run, so the note
 * states the task time below which the data takes longer.
 */
export async function noteTransferTime(
  client: Pick<JobHost, 'invitations' | 'volunteers'>,
  { uploadBytesPerSecond }: Pick<NodeStatusView, 'uploadBytesPerSecond'>,
  { purpose, tasks, replicas: wanted, inputBytes, commonBytes, maxTaskTime }: JobData,
): Promise<JobNotice | undefined> {
  if (inputBytes + commonBytes < MIN_BYTES) return undefined
  const invitations = (await client.invitations('terms')).filter((one) => one.purpose === purpose)
  const { states, cpus } = (await client.volunteers({ limit: 0 })).totals
  const replicas = invitations.length > 0 && invitations.every((one) => one.private?.own) ? 1 : wanted
  const runs = tasks * replicas
  const present = (states.working ?? 0) + (states['no-task'] ?? 0) + (states['no-offer'] ?? 0)
  const volunteers = Math.min(runs, Math.max(replicas, present))
  const allowed = BYTES_PER_MEGABIT * Math.max(0, ...invitations.map(({ limits }) => limits.bandwidthMbpsMax))
  const byConsent = timeOf(commonBytes + (inputBytes * replicas) / volunteers, allowed)
  // Volunteers pass on the common data.
  const byUplink = timeOf(commonBytes + inputBytes * replicas, uploadBytesPerSecond)
  const time = Math.max(byConsent, byUplink)
  const breakEven = time / Math.ceil(runs / Math.max(volunteers, cpus))
  if (time < MIN_TIME || breakEven < MIN_TASK_TIME) return undefined
  // The peak rate was measured under the consents, so one that comes near their limit says nothing about the uplink.
  const cause =
    2 * byConsent >= byUplink
      ? `your invitation allows each volunteer ${formatBitRate(allowed)} (askee invite create --bandwidth-mbps)`
      : `your agent has lately sent at most ${formatBitRate(uploadBytesPerSecond)}`
  const condition =
    breakEven > maxTaskTime ? '' : `, unless a task takes more than ${formatDuration(breakEven)}`
  return note(
    'transfer-time',
    `Sending this job's ${formatDataSize(inputBytes + commonBytes)} takes about ${formatDuration(time)}, because ${cause}. That is longer than its computing${condition}. Data that compresses, or that volunteers already have, takes less. The results take additional time.`,
  )
}

/** Returns 0 if the rate is unknown. */
function timeOf(bytes: number, bytesPerSecond: number): Milliseconds {
  return bytesPerSecond > 0 ? (1000 * bytes) / bytesPerSecond : 0
}
