import type { NodeId } from '@askee/core'
import { z } from 'zod'
import { INTERACTIONS, type Interaction, type Relationship } from './relationship.ts'

/** Relationships in a fragment: what its size has room for. */
export const MAX_SHARED = 40

const id = z
  .string()
  .max(64)
  .transform((text) => text as NodeId)
const time = z.number().int().min(0)
const evidence = z.number().min(0)
const interaction = z.enum(Object.keys(INTERACTIONS) as [Interaction, ...Interaction[]])

/** As others keep them, encrypted: whom this agent knows, and in a field of its own how far it trusts each. */
export const sharedSchema = z.strictObject({
  partners: z
    .array(
      z.strictObject({
        partner: id,
        personality: id.nullable(),
        since: time,
        seen: time,
        counts: z.partialRecord(interaction, z.number().int().min(0)),
      }),
    )
    .max(MAX_SHARED),
  trust: z.array(z.strictObject({ met: evidence, good: evidence, bad: evidence })).max(MAX_SHARED),
})

export function toShared(relationships: readonly Relationship[]): z.input<typeof sharedSchema> {
  return {
    partners: relationships.map(({ partner, personality, since, seen, counts }) => ({
      partner,
      personality,
      since,
      seen,
      counts,
    })),
    trust: relationships.map(({ weight }) => weight),
  }
}

/** What partners said of themselves is not in it: they say it again. */
export function fromShared({ partners, trust }: z.output<typeof sharedSchema>): readonly Relationship[] {
  return partners.flatMap((partner, i) => {
    const weight = trust[i]
    return weight === undefined ? [] : [{ ...partner, announcement: null, weight }]
  })
}
