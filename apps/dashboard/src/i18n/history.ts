import english from './en/history.json' with { type: 'json' }
import { defineMessages } from './index.ts'
import type { HistoryMessages } from './types/history.ts'

/** The messages of a job's timeline and of its tasks' stories. */
export const { jobHistory: historyMessages } = defineMessages<HistoryMessages>(english)
