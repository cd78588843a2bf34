import type { AuditLog } from '@askee/audit'
import type { ConsentRegistry } from '@askee/consent'
import { AskeeError, bytesEqual, type Milliseconds, type NodeId } from '@askee/core'
import type { NodeContext } from '@askee/data-directory'
import { identityFromSeed, recoverKeyFromShares, splitSeedIntoShares } from '@askee/keys'
import { openDatabase, PERSONALITY_MIGRATIONS } from '@askee/store'
import { type PersonalityAnnouncement, signAnnouncement, verifyAnnouncement } from '../announcement.ts'
import { createFragmentHolder, type FragmentProject } from '../fragments/index.ts'
import { type PersonalityGenesis, SEED_BYTES } from '../genesis.ts'
import { createPartnerGreeter } from '../greeting.ts'
import { listLiveProjects } from '../lasting/projects.ts'
import { openLastingFragmentTable } from '../lasting/table.ts'
import type { InteractionKind, PartnerRelationship } from '../relationship.ts'
import { MAX_FRAGMENT_RELATIONSHIPS } from '../relationship-fragment.ts'
import { createRelationshipStore } from '../relationships.ts'
import type { PersonalityService } from './api.ts'
import { openExchangeSetting } from './exchange-setting.ts'
import { createGreetingSchedule } from './greeting-schedule.ts'
import { openHabits } from './habits.ts'
import {
  createOwnPersonality,
  loadOrCreateGenesis,
  type PersonalityMesh,
  storeGenesis,
} from './own-personality.ts'
import { createPersonalityRecovery } from './recovery.ts'
import { createSettlementDetector } from './settlements.ts'
import { toFragmentsView, toPartnerView } from './views.ts'

export type { PersonalityMetrics, PersonalityService } from './api.ts'

/** The interval for checking for new consents and settled work. */
const POLL_INTERVAL: Milliseconds = 10_000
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

  const setting = openExchangeSetting(base, consents)
  const { isActive } = setting
  let ownProject: FragmentProject | undefined
  const project: FragmentProject = {
    admits: (node) => setting.get() !== 'off' && ownProject?.admits(node) === true,
    knows: (node) => ownProject?.knows(node) === true,
  }
  const holder = createFragmentHolder({ mesh, clock, timers, mayKeep: isActive, project })
  const projects = (): NodeId[] => listLiveProjects(consents)
  const fromGenesis = (genesis: PersonalityGenesis) =>
    createOwnPersonality(
      { ...base, mesh, relationships, isActive, projects },
      genesis,
      habitStore.of(genesis.seed),
    )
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
    mayAnswer: (isPartner) => isActive() || (isPartner && setting.get() !== 'off'),
    audit,
    clock,
  })
  const recovery = createPersonalityRecovery({
    ...base,
    mesh,
    greeting,
    async onBirth(birth) {
      if (own.genesis.birth === null) await setGenesis({ ...own.genesis, birth })
    },
  })
  const greetings = createGreetingSchedule({ greeting, relationships, setting, clock, logger })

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

  const settlements = createSettlementDetector(clock)
  let actedAt = Number.NEGATIVE_INFINITY
  const observe = (partner: NodeId, interaction: InteractionKind): void => {
    if (interaction === 'asked') settlements.recordTaskStart()
    relationships.observe(partner, interaction)
    changes++
    actedAt = clock.monotonic()
    own.acted(interaction)
  }
  const poll = (): void => {
    for (const requester of settlements.poll()) observe(requester, 'settled')
    greetings.retry()
    if (isActive()) own.refresh()
    holder.enforcePermission()
  }
  const greetingOf = (partner: NodeId): PersonalityAnnouncement | undefined => {
    const bytes = relationships.get(partner)?.announcement
    return bytes ? verifyAnnouncement(bytes) : undefined
  }
  let subscriptions: readonly (() => void)[] = []

  return {
    observe,
    observeCredit: settlements.setSource,
    announcementFor(to) {
      if (setting.get() === 'off') return null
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
    onPartnerMove: relationships.onMove,
    recognize: relationships.recognise,
    traits: () => habits.traits,
    quirks: () => habits.quirks,
    counts: () => ({ found: relationships.use(), changes, loading }),
    view() {
      const idleTime = clock.monotonic() - actedAt
      const sources = { mesh, consents, relationships, setting, own, holder, project, idleTime }
      return { ...own.view(), recovery: recovery.view(), fragments: toFragmentsView(sources) }
    },
    async of(node) {
      // A project normally publishes no announcement, but gives one to each partner.
      const found = (await own.announcementOf(node)) ?? greetingOf(node)
      if (found === undefined) {
        const state = mesh.peers().includes(node) ? 'is connected, but has' : 'is not connected, and has'
        throw new AskeeError(
          'personality/unknown',
          `${node} ${state} shown no personality to this computer. A computer shows it to those that it has worked with, and to others only while it exchanges fragments`,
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
      try {
        setting.set(next)
      } finally {
        poll()
      }
    },
    settle: async (place) => setGenesis({ ...own.genesis, place }),
    partners: () => relationships.recent(MAX_LISTED).map((one) => toPartnerView(one, clock.now())),
    partner(id) {
      const relationship = relationships.find(id)
      return {
        ...toPartnerView(relationship, clock.now()),
        history: [...relationships.history(relationship.partner)],
      }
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
    diskSetting: setting.forDisk,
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
        relationships.onUnknownPersonality(greetings.greet),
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
