// Generated from en/job-hints.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/job-hints.json'

export type JobHintsMessages = MessagesOf<typeof english, {
  jobHints: {
    openTasks: (tasks: number) => string
  }
}>
