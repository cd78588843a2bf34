import { type NodeContext, openStateFile } from '@askee/data-directory'
import { z } from 'zod'
import {
  deriveQuirks,
  deriveSigningIdentity,
  deriveTraits,
  PERSONALITY_QUIRK_OPTIONS,
  PERSONALITY_TRAIT_NAMES,
  type PersonalityQuirks,
  type PersonalityTraits,
} from '../genesis.ts'

export interface Habits {
  readonly traits: PersonalityTraits
  readonly quirks: PersonalityQuirks
}

/** A computer keeps its traits and quirks when its seed is replaced, because partners would take a change for an impostor. */
export interface HabitStore {
  of(seed: Uint8Array): Habits
  keep(seed: Uint8Array, habits: Habits): void
}

const { rhythm, padding, figures } = PERSONALITY_QUIRK_OPTIONS
const stateSchema = z.record(
  z.string(),
  z.object({
    traits: z.record(z.enum(PERSONALITY_TRAIT_NAMES), z.number()),
    quirks: z.object({ rhythm: z.enum(rhythm), padding: z.enum(padding), figures: z.enum(figures) }),
  }),
)

export function deriveHabits(seed: Uint8Array): Habits {
  return { traits: deriveTraits(seed), quirks: deriveQuirks(seed) }
}

export function openHabits(context: NodeContext): HabitStore {
  const file = openStateFile(context, 'habits', stateSchema)
  const stored = file.read()
  const byPersonality = typeof stored === 'object' ? stored : {}
  return {
    of: (seed) => byPersonality[deriveSigningIdentity(seed).id] ?? deriveHabits(seed),
    keep(seed, habits) {
      byPersonality[deriveSigningIdentity(seed).id] = habits
      file.write(byPersonality)
    },
  }
}
