import type { PersonalityView } from '@askee/client'
import { AskeeError, errorText, type Mesh, type Milliseconds, type NodeId } from '@askee/core'
import { type NodeContext, PERSONALITY_SECRET_NAME } from '@askee/data-directory'
import { z } from 'zod'
import { createPersonalityAnnouncer, type PersonalityAnnouncer } from '../announcer.ts'
import { createFragmentPublisher, type FragmentPlacement } from '../fragments/index.ts'
import {
  CONTINENTS,
  createGenesis,
  decodeGenesis,
  deriveKey,
  deriveSigningIdentity,
  encodeGenesis,
  genesisHash,
  type PersonalityGenesis,
} from '../genesis.ts'
import type { BehaviorSummary } from '../greeting.ts'
import {
  addInteraction,
  countInteractions,
  type InteractionCounts,
  type InteractionKind,
  type PartnerRelationship,
} from '../relationship.ts'
import {
  decodeRelationshipFragment,
  encodeRelationshipFragment,
  MAX_FRAGMENT_RELATIONSHIPS,
  relationshipFragmentSchema,
} from '../relationship-fragment.ts'
import type { RelationshipStore } from '../relationships.ts'
import { deriveHabits, type Habits } from './habits.ts'

export interface PersonalityMesh extends Mesh {
  /** Whether the node has just joined a large network, so that the announcement and the lookups of holders should wait. */
  isSettling?(): boolean
  wasReleased?(node: NodeId): boolean
}

export interface OwnPersonalityComponents
  extends Pick<NodeContext, 'clock' | 'timers' | 'random' | 'logger'> {
  readonly mesh: PersonalityMesh
  readonly relationships: RelationshipStore
  /** Whether fragments may leave this machine. */
  readonly isActive: () => boolean
  /** The projects that hold a live consent. */
  readonly projects?: () => readonly NodeId[]
}

/** This node's own personality, with the fragments of it that peers store. */
export interface OwnPersonality {
  readonly genesis: PersonalityGenesis
  view(): Omit<PersonalityView, 'fragments' | 'recovery'>
  placements(): readonly FragmentPlacement[]
  /** Announces the personality and distributes any fragments that are missing or outdated. */
  refresh(): void
  /** Records an interaction as recent activity. */
  acted(interaction: InteractionKind): void
  /** Returns the summary of this agent's behavior that a requester may see. */
  behavior(): BehaviorSummary
  readonly announcementOf: PersonalityAnnouncer['find']
  /**
   * Fetches the fragments that peers still store.
   * @throws AskeeError `personality/alive` if the personality is active on another node
   */
  recall(): Promise<{
    life: Partial<z.output<typeof lifeSchema>>
    relationships: readonly PartnerRelationship[]
  }>
  start(): Promise<void>
  stop(): Promise<void>
}

/** How long an interaction counts as recent activity. */
const RECENT_WINDOW: Milliseconds = 30_000

const lifeSchema = z.strictObject({
  birth: z.number().int().nullable(),
  place: z.enum(CONTINENTS).nullable(),
})
const coreSchema = z.looseObject({ life: lifeSchema })
const behaviorSchema = z.strictObject({ now: z.looseObject({ node: z.string().max(64) }) })

/**
 * Loads the genesis record, the permanent part of the personality, or creates it at the first start.
 * @throws AskeeError `codec/*`, `keys/*`
 */
export async function loadOrCreateGenesis(base: NodeContext): Promise<PersonalityGenesis> {
  const stored = await base.secrets.keyStore.read(PERSONALITY_SECRET_NAME)
  if (stored !== undefined) return decodeGenesis(stored)
  const genesis = createGenesis(base.random, base.clock.now())
  await storeGenesis(base, genesis)
  return genesis
}

export async function storeGenesis({ secrets }: NodeContext, genesis: PersonalityGenesis): Promise<void> {
  await secrets.keyStore.replace(PERSONALITY_SECRET_NAME, encodeGenesis(genesis))
}

export function createOwnPersonality(
  components: OwnPersonalityComponents,
  genesis: PersonalityGenesis,
  { traits, quirks }: Habits = deriveHabits(genesis.seed),
): OwnPersonality {
  const { mesh, relationships, isActive, clock, logger } = components
  const { seed, birth, place } = genesis
  const identity = deriveSigningIdentity(seed)
  const announcer = createPersonalityAnnouncer({ mesh, clock, logger })
  let recent: { readonly since: number; readonly counts: InteractionCounts } | null = null
  const currentActivity = (): typeof recent =>
    recent !== null && clock.now() - recent.since <= RECENT_WINDOW ? recent : null

  const isSettling = (): boolean => mesh.isSettling?.() ?? false
  const fragments = createFragmentPublisher({
    ...components,
    isSettling,
    owner: identity,
    secret: deriveKey(seed, 'fragments'),
    fields: {
      core: () => (isActive() ? { traits, quirks, life: { birth, place } } : null),
      relationships() {
        const partners = isActive() ? relationships.recent(MAX_FRAGMENT_RELATIONSHIPS) : []
        return partners.length === 0 ? null : encodeRelationshipFragment(partners)
      },
      behavior() {
        const done = currentActivity()
        if (!isActive() || done === null) return null
        recent = null
        return { now: { node: mesh.self, ...done } }
      },
    },
  })
  return {
    genesis,
    view: () => ({ id: identity.id, hash: genesisHash(seed), birth, place, traits, quirks }),
    placements: () => fragments.placements(),
    refresh() {
      fragments.changed('core')
      fragments.changed('relationships')
      if (mesh.peers().length > 0 && !isSettling()) void announcer.announce(genesis)
    },
    acted(interaction) {
      // Discard stale activity that was never published, as after a sleep. It would otherwise block later activity.
      const { since, counts } = currentActivity() ?? { since: clock.now(), counts: {} }
      recent = { since, counts: addInteraction(counts, interaction) }
      fragments.changed('behavior')
    },
    behavior: () => ({
      interactions: countInteractions(currentActivity() ?? { counts: {} }),
      patience: Math.round(4 * traits.patience) / 4,
    }),
    announcementOf: (node) => announcer.find(node),
    async recall() {
      const found = <S extends z.ZodType>(kind: FragmentPlacement['kind'], schema: S) =>
        fragments.find(kind, schema).catch((error: unknown) => {
          logger.info({ kind, error: errorText(error) }, 'a fragment was not found again')
          return undefined
        })
      const alive = (await found('behavior', behaviorSchema))?.now.node
      if (alive !== undefined && alive !== mesh.self) {
        throw new AskeeError(
          'personality/alive',
          `this personality acted on the computer ${alive} within the last minute, and lives on one computer. Stop that agent, wait a minute, and restore again.`,
          { node: alive },
        )
      }
      const [core, known] = await Promise.all([
        found('core', coreSchema),
        found('relationships', relationshipFragmentSchema),
      ])
      logger.info({ core: core !== undefined, relationships: known !== undefined }, 'looked for fragments')
      return { life: core?.life ?? {}, relationships: known ? decodeRelationshipFragment(known) : [] }
    },
    start: () => fragments.start(),
    stop: () => fragments.stop(),
  }
}
