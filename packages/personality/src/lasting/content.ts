/** What a lasting fragment contains, and its encryption. */
import { MAX_MACHINE_NAME_LENGTH, volunteerChoicesSchema } from '@askee/client'
import { decode, encode, type Random, stunServerSchema } from '@askee/core'
import { rulesSchema } from '@askee/idle/governor/rules'
import { type Identity, identityFromSeed } from '@askee/keys'
import { createFileCipher } from '@askee/store'
import { z } from 'zod'
import { MAX_LASTING_CONTENT_BYTES } from '../fragments/index.ts'
import { CONTINENTS, deriveKey } from '../genesis.ts'
import { relationshipFragmentSchema } from '../relationship-fragment.ts'

const NAME = 'lasting-fragment'

/** It has no secret of a private invitation, because the membership moves with the standing. */
const projectSchema = z.object({
  manifest: z.string(),
  addresses: z.array(z.string().max(512)),
  stun: stunServerSchema.nullable(),
  choices: volunteerChoicesSchema,
  /** When the user last agreed. Default: `consentedAt`. */
  at: z.number().optional(),
})
export type SavedProject = z.output<typeof projectSchema>

const removalsSchema = z.array(z.object({ id: z.string().max(64), at: z.number() }))

/** The part of the content that is merged between versions. */
export const backupSchema = z.object({
  projects: z.array(projectSchema.extend({ id: z.string(), at: z.number() })),
  /** The projects that the user has revoked or declined, so that no earlier version brings them back. */
  removed: removalsSchema,
  rules: rulesSchema.nullable(),
  /** When the user chose the rules, or 0 for defaults. */
  rulesAt: z.number(),
  relationships: relationshipFragmentSchema,
})
export type Backup = z.output<typeof backupSchema>

const contentSchema = z.object({
  node: z.string().max(64),
  /** The node's latest consent. Of two nodes with one personality, the one with the later consent publishes. */
  consentedAt: z.number(),
  /** The computer's name, which its projects see. */
  name: z.string().max(MAX_MACHINE_NAME_LENGTH).optional(),
  life: z.object({ birth: z.number().int().nullable(), place: z.enum(CONTINENTS).nullable() }),
  /** Null for the defaults of an unattended machine, which would allow too much on any other. */
  rules: rulesSchema.nullable(),
  rulesAt: z.number().optional(),
  /** Most recently agreed first. */
  projects: z.array(projectSchema),
  removed: removalsSchema.optional(),
  relationships: relationshipFragmentSchema,
})
export type LastingContent = z.output<typeof contentSchema>
export type LastingContentDraft = z.input<typeof contentSchema>

export interface LastingKeys {
  /** It differs from the personality's public ID, so that knowing the personality does not reveal the fragment's address. */
  readonly owner: Identity
  seal(content: LastingContentDraft): Uint8Array
  /** @throws AskeeError `codec/*`, `store/*` */
  open(sealed: Uint8Array): LastingContent
}

/**
 * The seed of the fragment's second address. Holders keep only the newest version at an address, so a computer that has not seen
 * the earlier version publishes here instead of replacing it.
 */
export function deriveInterimSeed(seed: Uint8Array): Uint8Array {
  return deriveKey(seed, 'lasting/interim')
}

export function deriveLastingKeys(seed: Uint8Array, random: Random): LastingKeys {
  const cipher = createFileCipher(random, deriveKey(seed, 'lasting/content'), NAME)
  return {
    owner: identityFromSeed(deriveKey(seed, 'lasting/owner')),
    seal: (content) => cipher.seal(NAME, encode(trimToFit(content))),
    open: (sealed) => decode(cipher.open(NAME, sealed), contentSchema, MAX_LASTING_CONTENT_BYTES),
  }
}

/** Omits the partners, and then the oldest projects, if the content is too large. */
function trimToFit(content: LastingContentDraft): LastingContentDraft {
  if (encode(content).byteLength <= MAX_LASTING_CONTENT_BYTES) return content
  const bare = { ...content, relationships: { partners: [], trust: [] }, projects: [] }
  // The header of a long list takes up to two more bytes.
  let size = encode(bare).byteLength + 2
  const projects = content.projects.filter((project) => {
    size += encode(project).byteLength
    return size <= MAX_LASTING_CONTENT_BYTES
  })
  return { ...bare, projects }
}
