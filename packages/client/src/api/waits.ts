import { z } from 'zod'

const taskReasonSchema = z.enum([
  'held',
  'storage',
  'checker-rejects',
  'no-machine',
  'another-machine',
  'engine',
  'frozen',
  'paused',
  'offline',
  'other-jobs',
  'other-work',
  'referee-busy',
  'referee-queue',
  'retry',
  'confirmation',
  'referee',
  'dispute',
  'checker',
  'cpu',
  'transfer',
  'computing',
  'next-step',
])
const machineReasonSchema = z.enum([
  'not-admitted',
  'excluded',
  'no-offer',
  'consent-too-small',
  'consent-ended',
  'consent-ending',
  'low-reputation',
  'outdated',
  'offline',
  'paused',
  'frozen',
  'no-task',
  'failed-task',
  'has-replica',
  'same-site',
  'same-engine',
  'unproven',
  'no-partner',
  'backing-off',
  'other-jobs',
  'other-work',
  'next-step',
  'transfer',
  'computing',
])

/** The connected volunteers whose latest task or offer ended with one error code, such as `blocks/disk-full`. */
export const volunteerProblemSchema = z.object({ code: z.string(), count: z.int() })

/** A machine's name is untrusted text. */
const machineExamples = z.array(z.object({ node: z.string(), name: z.string().optional() }))

const group = {
  count: z.int(),
  /** The scheduler's rules that gave the reason. Their names may change between versions. */
  rules: z.array(z.string()),
}

/** A job's open tasks and its machines, grouped by reason, each group with up to three examples. Obstacles come first. */
export const jobWaitsSchema = z.object({
  tasks: z.array(
    z.object({
      reason: taskReasonSchema,
      ...group,
      examples: z.array(z.object({ campaign: z.string(), index: z.int() })),
    }),
  ),
  machines: z.array(
    z.object({
      reason: machineReasonSchema,
      ...group,
      examples: machineExamples,
    }),
  ),
  /** Why machines refuse or fail the job's tasks. They are also among `machines`. Omitted if there are none. */
  problems: z.array(volunteerProblemSchema.extend({ examples: machineExamples })).optional(),
  /** What a consent must cover. Absent if the job has ended. */
  needs: z
    .object({
      purpose: z.string(),
      kind: z.string(),
      memoryBytes: z.number(),
      durationMs: z.number().optional(),
    })
    .optional(),
})
export type JobWaitsView = z.output<typeof jobWaitsSchema>
