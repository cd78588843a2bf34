/** What a project discloses to a volunteer about that volunteer. This file also runs in browsers. */
import { z } from 'zod'

/** How a project rates a volunteer. The reputation is rounded, and may lag behind a running job. */
export const ratingSchema = z.object({
  zone: z.enum(['trusted', 'monitored', 'quarantined', 'isolated']),
  reputation: z.number().min(0).max(1),
})
export type Rating = z.output<typeof ratingSchema>

/** A volunteer's answer to a task, and the project's verdict on it. */
export const voteSchema = z.object({
  campaign: z.string().max(64),
  /** The task's index in its campaign. */
  task: z.int().min(0),
  verdict: z.enum(['accepted', 'rejected']),
  /** At least this many other computers gave the same answer. Null if the project does not disclose that. */
  others: z.int().min(1).max(1000).nullable(),
})
export type Vote = z.output<typeof voteSchema>
