import type { NodeId } from '@askee/core'
import { z } from 'zod'
import { INTERACTION_WEIGHTS, type InteractionKind, type PartnerRelationship } from './relationship.ts'

/** The number of relationships that fit in a fragment. */
export const MAX_FRAGMENT_RELATIONSHIPS = 40

const id = z
  .string()
  .max(64)
  .transform((text) => text as NodeId)
const time = z.number().int().min(0)
const evidence = z.number().min(0)
const interaction = z.enum(Object.keys(INTERACTION_WEIGHTS) as [InteractionKind, ...InteractionKind[]])

const partnerSchema = z.strictObject({
  partner: id,
  personality: id.nullable(),
  since: time,
  seen: time,
  counts: z.partialRecord(interaction, z.number().int().min(0)),
})
const weightSchema = z.strictObject({ met: evidence, good: evidence, bad: evidence })

/** The content of the `relationships` fragment. The list of partners and the trust in them are encrypted separately. */
export const relationshipFragmentSchema = z.strictObject({
  partners: z.array(partnerSchema).max(MAX_FRAGMENT_RELATIONSHIPS),
  trust: z.array(weightSchema).max(MAX_FRAGMENT_RELATIONSHIPS),
})

export function encodeRelationshipFragment(
  relationships: readonly PartnerRelationship[],
): z.output<typeof relationshipFragmentSchema> {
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

/** Decodes the relationships in a fragment. A fragment holds no announcements; partners resend theirs at the next greeting. */
export function decodeRelationshipFragment({
  partners,
  trust,
}: z.output<typeof relationshipFragmentSchema>): readonly PartnerRelationship[] {
  return partners.flatMap((partner, i) => {
    const weight = trust[i]
    return weight === undefined ? [] : [{ ...partner, announcement: null, weight }]
  })
}
