import type { PersonalityView } from '@askee/client'
import { AskeeError, errorText, type Mesh, type Milliseconds, type NodeId } from '@askee/core'
import { createOwnFragments, type Placement } from '@askee/fragments'
import {
  type Announcement,
  born,
  createAnnouncer,
  decodeGenesis,
  derived,
  encodeGenesis,
  fromShared,
  type Genesis,
  genesisHash,
  type Interaction,
  interactionsOf,
  type LimitedBehavior,
  MAX_SHARED,
  PLACES,
  quirksOf,
  type Relationship,
  type Relationships,
  sharedSchema,
  type Traits,
  toShared,
  traitsOf,
  voiceOf,
} from '@askee/personality'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'

export interface OwnPersonalityComponents
  extends Pick<AgentContext, 'clock' | 'timers' | 'random' | 'logger'> {
  readonly mesh: Mesh
  readonly relationships: Relationships
  /** Whether fragments may leave this machine. */
  readonly isActive: () => boolean
}

/** What was found again after a loss. */
export interface Recalled {
  readonly life: Partial<Pick<Genesis, 'birth' | 'place'>>
  readonly relationships: readonly Relationship[]
}

/** One personality, with what others keep of it. */
export interface OwnPersonality {
  readonly genesis: Genesis
  readonly traits: Traits
  view(): Omit<PersonalityView, 'fragments' | 'recovery'>
  placements(): readonly Placement[]
  /** Announces it and has it kept, where that is not so yet. */
  refresh(): void
  /** It does something now. */
  acted(interaction: Interaction): void
  /** All that a coordinator may see. */
  behavior(): LimitedBehavior
  announcementOf(node: NodeId): Promise<Announcement | undefined>
  /**
   * What others still keep of it.
   * @throws AskeeError `personality/alive` when it acts on another node now
   */
  recall(): Promise<Recalled>
  start(): Promise<void>
  stop(): Promise<void>
}

/** Name in the key store; goes into a backup. */
export const PERSONALITY = 'personality'
/** What an agent did so long ago is not what it does now. */
const PRESENT: Milliseconds = 30_000

const lifeSchema = z.strictObject({ birth: z.number().int().nullable(), place: z.enum(PLACES).nullable() })
const coreSchema = z.looseObject({ life: lifeSchema })
const behaviorSchema = z.strictObject({ now: z.looseObject({ node: z.string().max(64) }) })

/** What lasts of this node's personality; born at the first start. @throws AskeeError `codec/*`, `keys/*` */
export async function openGenesis(
  base: Pick<AgentContext, 'secrets' | 'random' | 'clock'>,
): Promise<Genesis> {
  const held = await base.secrets.keyStore.read(PERSONALITY)
  if (held !== undefined) return decodeGenesis(held)
  const genesis = born(base.random, base.clock.now())
  await storeGenesis(base, genesis)
  return genesis
}

export async function storeGenesis(
  { secrets }: Pick<AgentContext, 'secrets'>,
  genesis: Genesis,
): Promise<void> {
  await secrets.keyStore.replace(PERSONALITY, encodeGenesis(genesis))
}

export function createOwnPersonality(components: OwnPersonalityComponents, genesis: Genesis): OwnPersonality {
  const { mesh, relationships, isActive, clock, logger } = components
  const { seed, birth, place } = genesis
  const voice = voiceOf(seed)
  const traits = traitsOf(seed)
  const quirks = quirksOf(seed)
  const announcer = createAnnouncer({ mesh, clock, logger })
  let acts: { readonly since: number; readonly counts: Partial<Record<Interaction, number>> } | null = null
  const present = (): typeof acts => (acts !== null && clock.now() - acts.since <= PRESENT ? acts : null)

  const fragments = createOwnFragments({
    ...components,
    owner: voice,
    secret: derived(seed, 'fragments'),
    fields: {
      core: () => (isActive() ? { traits, quirks, life: { birth, place } } : null),
      relationships() {
        const partners = isActive() ? relationships.recent(MAX_SHARED) : []
        return partners.length === 0 ? null : toShared(partners)
      },
      behavior() {
        const done = present()
        if (!isActive() || done === null) return null
        const now = { node: mesh.self, ...done }
        acts = null
        return { now }
      },
    },
  })
  return {
    genesis,
    traits,
    view: () => ({ id: voice.id, hash: genesisHash(seed), birth, place, traits, quirks }),
    placements: () => fragments.placements(),
    refresh() {
      fragments.changed('core')
      fragments.changed('relationships')
      if (mesh.peers().length > 0) void announcer.announce(genesis)
    },
    acted(interaction) {
      // What nobody was told in time, as before the machine slept, is over: else nothing later would be told either.
      const { since, counts } = present() ?? { since: clock.now(), counts: {} }
      acts = { since, counts: { ...counts, [interaction]: (counts[interaction] ?? 0) + 1 } }
      fragments.changed('behavior')
    },
    behavior() {
      return {
        interactions: interactionsOf(present() ?? { counts: {} }),
        patience: Math.round(4 * traits.patience) / 4,
      }
    },
    announcementOf: (node) => announcer.find(node),
    async recall() {
      const found = async <S extends z.ZodType>(
        kind: Placement['kind'],
        schema: S,
      ): Promise<z.output<S> | undefined> =>
        fragments.find(kind, schema).catch((error: unknown) => {
          logger.info({ kind, error: errorText(error) }, 'a fragment was not found again')
          return undefined
        })
      const alive = (await found('behavior', behaviorSchema))?.now.node
      if (alive !== undefined && alive !== mesh.self) {
        throw new AskeeError(
          'personality/alive',
          `this personality acted on the node ${alive} within the last minute, and lives on one node. Stop that agent, wait a minute, and restore again.`,
          { node: alive },
        )
      }
      const [core, known] = await Promise.all([
        found('core', coreSchema),
        found('relationships', sharedSchema),
      ])
      return { life: core?.life ?? {}, relationships: known === undefined ? [] : fromShared(known) }
    },
    start: () => fragments.start(),
    stop: () => fragments.stop(),
  }
}
