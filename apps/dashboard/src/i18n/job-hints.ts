import english from './en/job-hints.json' with { type: 'json' }
import { defineMessages } from './index.ts'
import type { JobHintsMessages } from './types/job-hints.ts'

/** The example and the hints on the job screens. */
export const { jobHints } = defineMessages<JobHintsMessages>(english)
