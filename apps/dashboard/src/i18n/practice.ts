import english from './en/practice.json' with { type: 'json' }
import { defineMessages } from './index.ts'
import type { PracticeMessages } from './types/practice.ts'

/** The messages of the practice project, and of what this computer would give. */
export const { practice: practiceMessages, hardwareShare: shareMessages } =
  defineMessages<PracticeMessages>(english)
