import {
  type AnnouncedPersonalityView,
  type ExchangeRequest,
  exchangeSchema,
  type PartnerHistoryView,
  type PartnerView,
  type PersonalityView,
} from '@askee/client'
import { AskeeError, errorText, type Mesh, type Milliseconds, type NodeId, type Startable } from '@askee/core'
import { createFragmentHolder, FRAGMENT_KINDS, MAX_HELD_BYTES } from '@askee/fragments'
import { combineOwnerRoot, identityFromSeed, type ShareCount, splitSeed } from '@askee/keys'
import {
  announce,
  comfortOf,
  createGreeting,
  createRelationships,
  type Interaction,
  PERSONALITY_MIGRATIONS,
  type Place,
  type Relationship,
  type Relationships,
  type Traits,
  trustOf,
} from '@askee/personality'
import { openDatabase } from '@askee/store'
import type { AgentContext } from '../../runtime/context.ts'
import { stateFile } from '../../runtime/state-file.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import { createOwnPersonality, openGenesis, storeGenesis } from './own-personality.ts'
import { createPersonalityRecovery } from './recovery.ts'

/** Who this agent is, whom it knows, and the fragments of it that other machines keep. */
export interface PersonalityService extends Startable {
  view(): PersonalityView
  counts(): PersonalityCounts
  traits(): Traits
  /** What another node announced. @throws AskeeError `personality/unknown`, `mesh/*` */
  of(node: NodeId): Promise<AnnouncedPersonalityView>
  /** The person's word on keeping fragments for others; written into the audit log. */
  exchange(setting: ExchangeRequest['setting']): Promise<void>
  /** A continent, or null to say none. */
  settle(place: Place | null): Promise<void>
  /** Something happened between this agent and another. */
  observe(partner: NodeId, interaction: Interaction): void
  /** Sets the source of this node's credit per requester. Each increase counts as a settled interaction. */
  observeCredit(source: () => ReadonlyMap<NodeId, bigint>): void
  /** Those seen last first. */
  partners(): PartnerView[]
  /** @param id of a node, or a part of it. @throws AskeeError `personality/unknown-partner`, `personality/ambiguous-partner` */
  partner(id: string): PartnerHistoryView
  /** The seed in shares; written into the audit log. @throws AskeeError `keys/share-count` */
  split(count: ShareCount): Promise<readonly string[]>
  /**
   * Takes the personality whose shares these are in the place of this node's own, and asks those who knew it.
   * @throws AskeeError `keys/share*`, `personality/in-use`, `personality/alive`
   */
  restore(shares: readonly string[]): Promise<void>
}

/** Since the start. */
export interface PersonalityCounts {
  /** Where relationships were found when they were needed. */
  readonly found: ReturnType<Relationships['use']>
  /** How often something changed a relationship. */
  readonly changes: number
  /** Seconds until the personality was there. */
  readonly loading: number
}

/** How often it is looked whether a consent was given, or work settled. */
const LOOK_PERIOD: Milliseconds = 10_000
/** After a task began, its requester has so long to sign for it. */
const SETTLED_WITHIN: Milliseconds = 3_600_000
/** Who could not say who it is is asked again after so long, and then each time after twice as long. */
const GREET_AGAIN: Milliseconds = 60_000
/** Who did not say for so long is asked again only when there is something to do together. */
const LONGEST_PAUSE: Milliseconds = 12 * 3_600_000
/** Partners in a list. */
const MAX_LISTED = 1000

/** Opens the personality of this node, or has it born. @throws AskeeError `codec/*`, `keys/*`, `store/*` */
export async function openPersonality(
  base: AgentContext,
  { audit, consents }: Pick<AgentStores, 'audit' | 'consents'>,
  mesh: Mesh,
): Promise<PersonalityService> {
  const { clock, timers, random, logger, secrets, paths, opened } = base
  const begun = clock.monotonic()
  const file = stateFile(base, 'fragments', exchangeSchema)
  const database = openDatabase(paths.personality, PERSONALITY_MIGRATIONS, { ...secrets.sealing, late: true })
  opened.push(database)
  const relationships = createRelationships({
    database,
    temper: () => self.traits,
    clock,
    timers,
    logger,
  })

  // Nobody knows what a person said whose word cannot be read: nothing is kept until it is said again.
  const kept = file.read()
  let setting = kept === 'damaged' ? 'off' : (kept?.setting ?? 'with-consent')
  const isActive = (): boolean =>
    setting === 'on' || (setting === 'with-consent' && consents.list().some(({ live }) => live))

  const holder = createFragmentHolder({ mesh, clock, timers, mayKeep: isActive })
  const selfOf = (genesis: Awaited<ReturnType<typeof openGenesis>>) =>
    createOwnPersonality({ ...base, mesh, relationships, isActive }, genesis)
  let self = selfOf(await openGenesis(base))
  const loading = (clock.monotonic() - begun) / 1000
  let changes = 0
  /** Who has this machine work, under a consent that lets it look at more than giving way. */
  const isCoordinator = (node: NodeId): boolean =>
    consents
      .list()
      .some(
        ({ live, manifest, terms }) =>
          live && manifest.requester === node && terms.permissions.monitoring.resourceMonitoring,
      )
  const greeting = createGreeting({
    mesh,
    relationships,
    announcement: (to) => announce(self.genesis, mesh.self, to),
    behaviorFor: (node) => (isCoordinator(node) ? self.behavior() : null),
    // Who has no consent yet is known to nobody but partners.
    mayAnswer: (isPartner) => isActive() || (isPartner && setting !== 'off'),
    audit,
    clock,
  })
  const recovering = createPersonalityRecovery({
    ...base,
    mesh,
    greeting,
    async onBirth(birth) {
      if (self.genesis.birth === null) await change({ birth })
    },
  })
  /** Partners that were greeted and may still be unknown: when each is greeted next, and how long after that. */
  const greeted = new Map<NodeId, { readonly at: Milliseconds; readonly pause: Milliseconds }>()
  const greet = (partner: NodeId): void => {
    const now = clock.monotonic()
    const { at, pause } = greeted.get(partner) ?? { at: now, pause: GREET_AGAIN }
    if (setting === 'off' || at > now) return
    if (pause > LONGEST_PAUSE || relationships.get(partner)?.personality != null) {
      greeted.delete(partner)
      return
    }
    greeted.set(partner, { at: now + pause, pause: 2 * pause })
    greeting.greet(partner).catch((error: unknown) => {
      // Older agents do not know what that is.
      logger.debug({ partner, error: errorText(error) }, 'a partner was not greeted')
    })
  }

  /** The same seed, and what else is known of it. */
  const change = async (known: Partial<Pick<typeof self.genesis, 'birth' | 'place'>>): Promise<void> => {
    const genesis = { ...self.genesis, ...known }
    await storeGenesis(base, genesis)
    await replace(selfOf(genesis))
  }
  const replace = async (next: typeof self): Promise<void> => {
    await self.stop()
    self = next
    await self.start()
  }

  let credit = (): ReadonlyMap<NodeId, bigint> => new Map()
  let settled: ReadonlyMap<NodeId, bigint> | undefined
  let workedAt = clock.monotonic()
  const look = (): void => {
    if (clock.monotonic() - workedAt <= SETTLED_WITHIN) {
      const now = new Map(credit())
      for (const [requester, fuel] of settled === undefined ? [] : now) {
        if (fuel > (settled?.get(requester) ?? 0n)) observe(requester, 'settled')
      }
      settled = now
    }
    for (const partner of greeted.keys()) greet(partner)
    if (isActive()) self.refresh()
    else holder.clear()
  }
  const observe = (partner: NodeId, interaction: Interaction): void => {
    if (interaction === 'asked') workedAt = clock.monotonic()
    relationships.observe(partner, interaction)
    changes++
    self.acted(interaction)
  }
  let ends: readonly (() => void)[] = []

  return {
    observe,
    observeCredit(source) {
      credit = source
    },
    traits: () => self.traits,
    counts: () => ({ found: relationships.use(), changes, loading }),
    view: () => ({
      ...self.view(),
      recovery: recovering.view(),
      fragments: {
        setting,
        active: isActive(),
        own: self.placements().map(({ kind, holders, at }) => ({
          kind,
          holders: [...holders],
          wanted: FRAGMENT_KINDS[kind].copies,
          at,
        })),
        others: { ...holder.holds(), maxBytes: MAX_HELD_BYTES },
      },
    }),
    async of(node) {
      const found = await self.announcementOf(node)
      if (found === undefined) {
        throw new AskeeError(
          'personality/unknown',
          `${node} has announced no personality: it runs an older version, exchanges no fragments, or does not exist`,
        )
      }
      const { personality: id, hash, birth } = found
      // It may be away, or not say.
      const said = await greeting.greet(node).catch(() => ({ known: null, behavior: null }))
      const remembers =
        said.known === null ? null : { since: said.known.since, interactions: said.known.interactions }
      return { id, node, hash, birth, remembers, behavior: said.behavior }
    },
    async exchange(next) {
      const content = { setting: next }
      await audit.append({ action: 'fragments.exchange-set', subject: 'system', outcome: 'done', content })
      setting = next
      look()
      file.write({ setting })
    },
    settle: (place) => change({ place }),
    partners: () => relationships.recent(MAX_LISTED).map(viewOf),
    partner(id) {
      const relationship = relationships.find(id)
      return { ...viewOf(relationship), history: [...relationships.history(relationship.partner)] }
    },
    async split(count) {
      const shares = await splitSeed('personality', identityFromSeed(self.genesis.seed), count, random)
      const content = { total: count.total, threshold: count.threshold }
      await audit.append({ action: 'personality.split', subject: 'system', outcome: 'done', content })
      return shares
    },
    async restore(shares) {
      const { root } = await combineOwnerRoot(shares, 'personality')
      if (relationships.recent(1).length > 0) {
        throw new AskeeError(
          'personality/in-use',
          'this agent has partners who know it under its own personality. Restore on a new data directory, before it works.',
        )
      }
      const next = selfOf({ seed: root.exportSeed(), birth: null, since: clock.now(), place: null })
      const found = await next.recall()
      const content = { personality: next.view().id }
      await audit.append({ action: 'personality.restored', subject: 'system', outcome: 'done', content })
      const genesis = { ...next.genesis, ...found.life }
      await storeGenesis(base, genesis)
      for (const relationship of found.relationships) relationships.recall(relationship)
      await replace(selfOf(genesis))
      recovering.begin()
    },
    async start(signal) {
      await relationships.start()
      await holder.start(signal)
      await greeting.start(signal)
      await self.start()
      await recovering.start(signal)
      ends = [timers.every(LOOK_PERIOD, look), consents.onEnded(look), relationships.onStranger(greet)]
    },
    async stop() {
      for (const end of ends) end()
      ends = []
      await recovering.stop()
      await self.stop()
      await greeting.stop()
      await holder.stop()
      await relationships.stop()
    },
  }

  function viewOf(relationship: Relationship): PartnerView {
    const { partner, personality, since, seen, counts } = relationship
    const now = clock.now()
    const [comfort, trust] = [comfortOf(relationship, now), trustOf(relationship, now)]
    return { node: partner, personality, since, seen, counts, comfort, trust }
  }
}
