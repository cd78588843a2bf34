import english from './en/impact.json' with { type: 'json' }
import { defineMessages } from './index.ts'
import type { ImpactMessages } from './types/impact.ts'

/** The messages about what a volunteer has given, in the window and in a tab. */
export const impactMessages = defineMessages<ImpactMessages>(english).impact
