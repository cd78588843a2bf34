import english from './en/facts.json' with { type: 'json' }
import { defineMessages } from './index.ts'
import type { FactsMessages } from './types/facts.ts'

/** The messages of the five facts about a computer in the mesh. */
export const factMessages = defineMessages<FactsMessages>(english).facts
