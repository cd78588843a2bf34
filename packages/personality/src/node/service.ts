import type { AuditLog } from '@askee/audit'
import {
  type AnnouncedPersonalityView,
  type FragmentExchangeSettingRequest,
  fragmentExchangeSchema,
  type PartnerHistoryView,
  type PartnerView,
  type PersonalityView,
} from '@askee/client'
import type { ConsentRegistry } from '@askee/consent'
import {
  AskeeError,
  bytesEqual,
  errorText,
  type Milliseconds,
  type NodeId,
  type Startable,
  toHex,
} from '@askee/core'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import {
  createFragmentHolder,
  FRAGMENT_KINDS,
  type FragmentPlacement,
  type FragmentProject,
  fragmentDhtKey,
  LastingFragmentClient,
  type LastingFragmentTable,
  MAX_PROJECT_FRAGMENT_BYTES,
  MAX_STORED_FRAGMENT_BYTES,
} from '@askee/fragments'
import {
  identityFromSeed,
  recoverKeyFromShares,
  type SecretSharingOptions,
  splitSeedIntoShares,
} from '@askee/keys'
import { openDatabase } from '@askee/store'
import { z } from 'zod'
import { type PersonalityAnnouncement, signAnnouncement, verifyAnnouncement } from '../announcement.ts'
import type { CacheStats } from '../cache.ts'
import {
  type Continent,
  type PersonalityGenesis,
  type PersonalityQuirks,
  type PersonalityTraits,
  SEED_BYTES,
} from '../genesis.ts'
import { createPartnerGreeter } from '../greeting.ts'
import { openLastingFragmentTable } from '../lasting/table.ts'
import {
  computePartnerFamiliarity,
  computePartnerTrust,
  type InteractionKind,
  type PartnerRelationship,
} from '../relationship.ts'
import { MAX_FRAGMENT_RELATIONSHIPS } from '../relationship-fragment.ts'
import { createRelationshipStore, type RelationshipStore } from '../relationships.ts'
import { PERSONALITY_MIGRATIONS } from '../schema.ts'
import { explainShortage } from '../shortage.ts'
import { openHabits } from './habits.ts'
import {
  createOwnPersonality,
  loadOrCreateGenesis,
  type PersonalityMesh,
  storeGenesis,
} from './own-personality.ts'
import { createPersonalityRecovery } from './recovery.ts'

/** This agent's personality: its identity, its partners, and the fragments of it that other machines store. */
export interface PersonalityService extends Startable {
  view(): PersonalityView
  counts(): PersonalityMetrics
  traits(): PersonalityTraits
  quirks(): PersonalityQuirks
  /**
   * Looks up the personality that another node announced.
   * @throws AskeeError `personality/unknown`, `mesh/*`
   */
  of(node: NodeId): Promise<AnnouncedPersonalityView>
  /** Sets whether fragments are exchanged with other nodes, and records the change in the audit log. */
  exchange(setting: FragmentExchangeSettingRequest['setting']): Promise<void>
  /** Sets the personality's continent. Null removes it. */
  settle(place: Continent | null): Promise<void>
  /** Records an interaction with another node. */
  observe(partner: NodeId, interaction: InteractionKind): void
  /** Sets the function that reports the credit earned from each requester. Each increase counts as a `settled` interaction. */
  observeCredit(source: () => ReadonlyMap<NodeId, bigint>): void
  /** This personality's announcement for a project, or null if the user has turned the exchange off. */
  announcementFor(project: NodeId): Uint8Array | null
  /**
   * Verifies an announcement for this node, and returns it with the last one that its personality made as a partner.
   * @throws AskeeError `codec/*`, `signature/*`, `personality/foreign`
   */
  verify(bytes: Uint8Array): [PersonalityAnnouncement, PersonalityAnnouncement | undefined]
  /** Applies a partner's verified announcement. */
  recognize(announced: PersonalityAnnouncement): void
  /** The last announcement that a partner has made to this node. */
  greetingOf(partner: NodeId): PersonalityAnnouncement | undefined
  readonly onPartnerMove: RelationshipStore['onMove']
  /** Lists partners, most recently seen first. */
  partners(): PartnerView[]
  /**
   * Returns the history of the relationship with one partner.
   * @param id a node ID, or a part of one
   * @throws AskeeError `personality/unknown-partner`, `personality/ambiguous-partner`
   */
  partner(id: string): PartnerHistoryView
  /**
   * Splits the personality's seed into secret shares, and records the split in the audit log.
   * @throws AskeeError `keys/share-count`
   */
  split(count: SecretSharingOptions): Promise<readonly string[]>
  /**
   * Replaces this node's personality with the one that the shares restore. Then asks the restored personality's former partners
   * what they remember of it.
   * @throws AskeeError `keys/share*`, `personality/in-use`, `personality/alive`
   */
  restore(shares: readonly string[]): Promise<void>
  /**
   * Like `restore`. This node's own seed restores only the rest, and is never refused.
   * @param restoreRest runs after the checks and before the personality is replaced, so that an interrupted restore can be repeated
   */
  restoreFromSeed(seed: Uint8Array, restoreRest?: () => SavedHistory | undefined): Promise<void>
  /** Gives this node a new secret, and so a new personality. Its history, traits and quirks stay. */
  replaceSeed(): Promise<void>
  /** The permanent record, including the secret seed. */
  genesis(): PersonalityGenesis
  /** As many of the most recent relationships as fit in a fragment. */
  recentRelationships(): readonly PartnerRelationship[]
  /** The setting for fragments on disk. An `on` that was chosen in 0.4.0 or earlier covers only memory. */
  diskSetting(): FragmentExchangeSettingRequest['setting']
  /** Stores the core fragments of a project's volunteers from now on. Returns what is needed to store their lasting ones. */
  holdFor(project: FragmentProject): FragmentProject & { readonly table: LastingFragmentTable }
}

interface SavedHistory {
  readonly life?: Pick<PersonalityGenesis, 'birth' | 'place'> | undefined
  readonly relationships: readonly PartnerRelationship[]
}

/** Metrics since the agent started. */
export interface PersonalityMetrics {
  /** How many relationship lookups were answered from the hot cache, from the warm cache, and from disk. */
  readonly found: CacheStats
  /** The number of updates to relationships. */
  readonly changes: number
  /** How long loading the personality took, in seconds. */
  readonly loading: number
}

/** The interval for checking for new consents and settled work. */
const POLL_INTERVAL: Milliseconds = 10_000
/** How long this node keeps checking whether the requester has credited a task, counted from the task's start. */
const SETTLEMENT_TIMEOUT: Milliseconds = 3_600_000
/** The initial delay before retrying a failed greeting. It doubles on each retry. */
const GREETING_RETRY_DELAY: Milliseconds = 60_000
/** Once the retry delay exceeds this, a failed greeting is retried only at the next interaction with the partner. */
const MAX_GREETING_DELAY: Milliseconds = 12 * 3_600_000
/** The maximum number of partners that `partners` returns. */
const MAX_LISTED = 1000

/**
 * Opens this node's personality, or creates it at the first start.
 * @param retained returns the partners that must still be recognized, however long ago they worked
 * @throws AskeeError `codec/*`, `keys/*`, `store/*`
 */
export async function openPersonalityService(
  base: NodeContext,
  { audit, consents }: { readonly audit: AuditLog; readonly consents: ConsentRegistry },
  mesh: PersonalityMesh,
  retained: () => readonly NodeId[] = () => [],
): Promise<PersonalityService> {
  const { clock, timers, random, logger, secrets, paths, opened } = base
  const begun = clock.monotonic()
  const file = openStateFile(
    base,
    'fragments',
    fragmentExchangeSchema.extend({ coversDisk: z.literal(true).optional() }),
  )
  const database = openDatabase(paths.personality, PERSONALITY_MIGRATIONS, { ...secrets.sealing, late: true })
  opened.push(database)
  const first = await loadOrCreateGenesis(base)
  const habitStore = openHabits(base)
  /** They change when another personality is restored. */
  let habits = habitStore.of(first.seed)
  const relationships = createRelationshipStore({
    database,
    temper: () => habits.traits,
    retained,
    clock,
    timers,
    logger,
  })

  // If the settings file is damaged, store no fragments until the user allows it again.
  const stored = file.read()
  let setting = stored === 'damaged' ? 'off' : (stored?.setting ?? 'with-consent')
  let coversDisk = stored !== 'damaged' && stored?.coversDisk === true
  const isActive = (): boolean =>
    setting === 'on' || (setting === 'with-consent' && consents.list().some(({ live }) => live))

  let ownProject: FragmentProject | undefined
  const project: FragmentProject = {
    admits: (node) => setting !== 'off' && ownProject?.admits(node) === true,
    knows: (node) => ownProject?.knows(node) === true,
  }
  const holder = createFragmentHolder({ mesh, clock, timers, mayKeep: isActive, project })
  const projects = (): NodeId[] =>
    consents.list().flatMap(({ live, manifest }) => (live ? manifest.requester : []))
  const fromGenesis = (genesis: PersonalityGenesis) =>
    createOwnPersonality({ ...base, mesh, relationships, isActive, projects }, genesis)
  let own = fromGenesis(first)
  const loading = (clock.monotonic() - begun) / 1000
  let changes = 0
  /** The announcement for each project. A worker compares its credentials every few seconds. */
  const announcements = new Map<NodeId, { readonly since: number; readonly bytes: Uint8Array }>()
  /** A project gives the standing to the node with the latest claim, so each consent renews this node's claim. */
  const claimTimeFor = (project: NodeId): number => {
    const granted = consents.list().filter(({ live, manifest }) => live && manifest.requester === project)
    return Math.floor(Math.max(own.genesis.since, ...granted.map(({ changed }) => changed)))
  }
  /** Whether the node is a requester whose live consent permits resource monitoring. */
  const isCoordinator = (node: NodeId): boolean => {
    const granted = consents.list().filter(({ live, manifest }) => live && manifest.requester === node)
    return granted.some(({ terms }) => terms.permissions.monitoring.resourceMonitoring)
  }
  const greeting = createPartnerGreeter({
    mesh,
    relationships,
    announcement: (to) => signAnnouncement(own.genesis, mesh.self, to, claimTimeFor(to)),
    behaviorFor: (node) => (isCoordinator(node) ? own.behavior() : null),
    // Without a live consent, only existing partners get an answer.
    mayAnswer: (isPartner) => isActive() || (isPartner && setting !== 'off'),
    audit,
    clock,
  })
  const lasting = new LastingFragmentClient(mesh, clock, base.timers)
  const recovery = createPersonalityRecovery({
    ...base,
    mesh,
    greeting,
    // A project of version 0.4.0 moves the standing at a greeting, so it is greeted only after a consent.
    mayGreet: async (peer) =>
      consents.hasLiveConsent(peer) ||
      !consents.list().some(({ manifest }) => manifest.requester === peer) ||
      lasting.isSupportedBy(peer),
    async onBirth(birth) {
      if (own.genesis.birth === null) await setGenesis({ ...own.genesis, birth })
    },
  })
  /** For each partner whose personality may still be unknown: when to retry the greeting, and the delay after that retry. */
  const greeted = new Map<NodeId, { readonly at: Milliseconds; readonly pause: Milliseconds }>()
  const greet = (partner: NodeId): void => {
    const now = clock.monotonic()
    const { at, pause } = greeted.get(partner) ?? { at: now, pause: GREETING_RETRY_DELAY }
    if (setting === 'off' || at > now) return
    if (pause > MAX_GREETING_DELAY || relationships.get(partner)?.personality != null) {
      greeted.delete(partner)
      return
    }
    greeted.set(partner, { at: now + pause, pause: 2 * pause })
    greeting.greet(partner).catch((error: unknown) => {
      // Older agents do not support greetings.
      logger.debug({ partner, error: errorText(error) }, 'a partner was not greeted')
    })
  }

  /** Stores a genesis record and the relationships recovered with it, and restarts the personality from that record. */
  const setGenesis = async (genesis: PersonalityGenesis, recovered: readonly PartnerRelationship[] = []) => {
    await storeGenesis(base, genesis)
    for (const relationship of recovered) relationships.recall(relationship)
    const next = fromGenesis(genesis)
    await own.stop()
    own = next
    announcements.clear()
    habits = habitStore.of(genesis.seed)
    await own.start()
  }
  const restoreFromSeed: PersonalityService['restoreFromSeed'] = async (seed, restoreRest) => {
    const recordRestore = (content: { personality: string }) =>
      audit.append({ action: 'personality.restored', subject: 'system', outcome: 'done', content })
    if (bytesEqual(seed, own.genesis.seed)) {
      for (const relationship of restoreRest?.()?.relationships ?? []) relationships.recall(relationship)
      return void (await recordRestore({ personality: own.view().id }))
    }
    if (relationships.recent(1).length > 0) {
      throw new AskeeError(
        'personality/in-use',
        'this agent has partners who know it under its own personality. Restore on a new data directory, before it works.',
      )
    }
    const next = fromGenesis({ seed, birth: null, since: clock.now(), place: null })
    const found = await next.recall()
    const saved = restoreRest?.()
    await recordRestore({ personality: next.view().id })
    await setGenesis({ ...next.genesis, ...saved?.life, ...found.life }, [
      ...found.relationships,
      ...(saved?.relationships ?? []),
    ])
    recovery.begin()
  }
  const viewOf = (relationship: PartnerRelationship): PartnerView => {
    const { partner, personality, since, seen, counts } = relationship
    const now = clock.now()
    const comfort = computePartnerFamiliarity(relationship, now)
    const trust = computePartnerTrust(relationship, now)
    return { node: partner, personality, since, seen, counts, comfort, trust }
  }

  let actedAt = Number.NEGATIVE_INFINITY
  const shortageOf = ({ kind, holders, asked }: FragmentPlacement) => {
    const hasContent = {
      core: () => true,
      relationships: () => relationships.recent(1).length > 0,
      behavior: () => clock.monotonic() - actedAt < FRAGMENT_KINDS.behavior.lifetime,
    }[kind]
    const inactive = setting === 'off' ? 'off' : 'no-consent'
    const projects = new Set(consents.list().map(({ manifest }) => manifest.requester))
    return explainShortage({
      holders,
      wanted: FRAGMENT_KINDS[kind].copies,
      obstacle: isActive() ? (hasContent() ? undefined : 'nothing-to-store') : inactive,
      hasPeers: mesh.peers().length > 0,
      // A project is no candidate for the faster kinds.
      asked: mesh.isSettling?.()
        ? undefined
        : asked?.filter((node) => kind === 'core' || !projects.has(node)),
    })
  }

  let credit = (): ReadonlyMap<NodeId, bigint> => new Map()
  let settled: ReadonlyMap<NodeId, bigint> | undefined
  let workedAt = clock.monotonic()
  const poll = (): void => {
    if (clock.monotonic() - workedAt <= SETTLEMENT_TIMEOUT) {
      const now = new Map(credit())
      for (const [requester, fuel] of settled === undefined ? [] : now) {
        if (fuel > (settled?.get(requester) ?? 0n)) observe(requester, 'settled')
      }
      settled = now
    }
    for (const partner of greeted.keys()) greet(partner)
    if (isActive()) own.refresh()
    holder.enforcePermission()
  }
  const observe = (partner: NodeId, interaction: InteractionKind): void => {
    if (interaction === 'asked') workedAt = clock.monotonic()
    relationships.observe(partner, interaction)
    changes++
    actedAt = clock.monotonic()
    own.acted(interaction)
  }
  let subscriptions: readonly (() => void)[] = []

  return {
    observe,
    observeCredit(source) {
      credit = source
    },
    announcementFor(to) {
      if (setting === 'off') return null
      const [since, cached] = [claimTimeFor(to), announcements.get(to)]
      const bytes =
        cached?.since === since ? cached.bytes : signAnnouncement(own.genesis, mesh.self, to, since)
      announcements.set(to, { since, bytes })
      return bytes
    },
    verify(bytes) {
      const announced = verifyAnnouncement(bytes)
      if (announced.to !== mesh.self)
        throw new AskeeError('personality/foreign', `the announcement is for ${announced.to}`)
      const previous = relationships.of(announced.personality)?.announcement
      return [announced, previous ? verifyAnnouncement(previous) : undefined]
    },
    greetingOf(partner) {
      const bytes = relationships.get(partner)?.announcement
      return bytes ? verifyAnnouncement(bytes) : undefined
    },
    onPartnerMove: relationships.onMove,
    recognize: relationships.recognise,
    traits: () => habits.traits,
    quirks: () => habits.quirks,
    counts: () => ({ found: relationships.use(), changes, loading }),
    view: () => ({
      ...own.view(),
      ...habits,
      recovery: recovery.view(),
      fragments: {
        setting,
        active: isActive(),
        own: own.placements().map(({ kind, holders, at, asked }) => ({
          kind,
          key: toHex(fragmentDhtKey(own.view().id as NodeId, kind)),
          holders: [...holders],
          wanted: FRAGMENT_KINDS[kind].copies,
          at,
          shortage: shortageOf({ kind, holders, at, asked }),
        })),
        others: {
          ...holder.holds(),
          maxBytes: project.admits()
            ? MAX_PROJECT_FRAGMENT_BYTES + (isActive() ? MAX_STORED_FRAGMENT_BYTES : 0)
            : MAX_STORED_FRAGMENT_BYTES,
        },
      },
    }),
    async of(node) {
      const found = await own.announcementOf(node)
      if (found === undefined) {
        throw new AskeeError(
          'personality/unknown',
          `${node} has announced no personality: it runs an older version, exchanges no fragments, or does not exist`,
        )
      }
      const { personality: id, hash, birth } = found
      // The node may be offline or refuse to answer.
      const { known, behavior } = await greeting.greet(node).catch(() => ({ known: null, behavior: null }))
      const remembers = known && { since: known.since, interactions: known.interactions }
      return { id, node, hash, birth, remembers, behavior }
    },
    async exchange(next) {
      const content = { setting: next }
      await audit.append({ action: 'fragments.exchange-set', subject: 'system', outcome: 'done', content })
      setting = next
      coversDisk = next === 'on'
      poll()
      file.write({ setting, ...(coversDisk && { coversDisk }) })
    },
    settle: async (place) => setGenesis({ ...own.genesis, place }),
    partners: () => relationships.recent(MAX_LISTED).map(viewOf),
    partner(id) {
      const relationship = relationships.find(id)
      return { ...viewOf(relationship), history: [...relationships.history(relationship.partner)] }
    },
    async split(count) {
      const root = identityFromSeed(own.genesis.seed)
      const shares = await splitSeedIntoShares('personality', root, count, random)
      const content = { total: count.total, threshold: count.threshold }
      await audit.append({ action: 'personality.split', subject: 'system', outcome: 'done', content })
      return shares
    },
    async restore(shares) {
      await restoreFromSeed((await recoverKeyFromShares(shares, 'personality')).root.exportSeed())
    },
    restoreFromSeed,
    async replaceSeed() {
      const seed = random.bytes(SEED_BYTES)
      const content = { personality: own.view().id }
      await audit.append({ action: 'personality.replaced', subject: 'system', outcome: 'done', content })
      habitStore.keep(seed, habits)
      await setGenesis({ ...own.genesis, seed })
    },
    genesis: () => own.genesis,
    recentRelationships: () => relationships.recent(MAX_FRAGMENT_RELATIONSHIPS),
    diskSetting: () => (setting === 'on' && !coversDisk ? 'with-consent' : setting),
    holdFor(next) {
      ownProject = next
      return { ...project, table: openLastingFragmentTable(database) }
    },
    async start(signal) {
      await relationships.start()
      await holder.start(signal)
      await greeting.start(signal)
      await own.start()
      await recovery.start(signal)
      subscriptions = [
        timers.every(POLL_INTERVAL, poll),
        consents.onEnded(poll),
        relationships.onStranger(greet),
      ]
    },
    async stop() {
      for (const unsubscribe of subscriptions) unsubscribe()
      subscriptions = []
      await recovery.stop()
      await own.stop()
      await greeting.stop()
      await holder.stop()
      await relationships.stop()
    },
  }
}
