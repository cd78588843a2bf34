import { AskeeError, type CampaignId, type Digest, errorText, type NodeId } from '@askee/core'
import { createRouter, type Router } from '@askee/routing'
import { createDeferredSync, type Database, type DeferredSync, openDatabase } from '@askee/store'
import type {
  CampaignEvent,
  CampaignOverview,
  CampaignReport,
  CampaignRequest,
  CampaignSummary,
  Requester,
  TaskOverview,
} from '../api.ts'
import type { CoordinatorEffect } from '../coordinator/events.ts'
import { monitorLease } from '../coordinator/liveness.ts'
import { initialCoordinatorState } from '../coordinator/state.ts'
import { verifyManifest } from '../protocol/manifest.ts'
import { sharedImageOf } from '../protocol/shared-image.ts'
import { Semaphore } from '../semaphore.ts'
import { AgreedCheckpointService } from './agreed-checkpoints.ts'
import { type CampaignAnnouncementHandle, startAnnouncingCampaign } from './announcer.ts'
import { type Campaign, createCampaign, decodeInputList } from './campaign.ts'
import { CampaignBlockIndex } from './campaign-blocks.ts'
import { toCampaignEvent } from './campaign-events.ts'
import { registerCampaignStatusHandler } from './campaign-status.ts'
import { CampaignRegistry } from './campaigns.ts'
import { ResultChecker } from './checking.ts'
import { LegacyCheckpointService } from './checkpoints.ts'
import type { RequesterComponents } from './components.ts'
import { DisputeResolver } from './dispute-resolver.ts'
import { prepareCampaign } from './draft.ts'
import { EffectSender } from './effect-sender.ts'
import { runCooperatively, runGeneratorToEnd } from './generators.ts'
import { registerRequesterHandlers } from './handlers.ts'
import { registerImageTracker } from './image-tracker.ts'
import { type RequesterInit, resolveRequesterInit } from './init.ts'
import { createJournal, type Journal, type JournaledCampaign } from './journal.ts'
import { CoordinatorLoop } from './loop.ts'
import { JOURNAL_MIGRATIONS } from './migrations.ts'
import { type ByteRange, OutputStore } from './outputs.ts'
import { Referee } from './referee.ts'
import {
  buildAccusation,
  buildCampaignOverview,
  buildCampaignReport,
  buildTaskOverview,
  type CampaignReportInput,
} from './report.ts'
import { createJournalReputationSource } from './reputation.ts'
import { pinImage } from './shared-image.ts'
import { WorkerMonitor } from './worker-monitor.ts'

export function createRequester(components: RequesterComponents, init: RequesterInit): Requester {
  return new JournalingRequester(components, init)
}

class JournalingRequester implements Requester {
  readonly #components: RequesterComponents
  readonly #init: ReturnType<typeof resolveRequesterInit>
  readonly #listeners = new Set<(event: CampaignEvent) => void>()
  /** Validates one module at a time, because each may take a thread and much memory. */
  readonly #admissions = new Semaphore(1)
  readonly #campaigns = new CampaignRegistry()
  readonly #announcements = new Map<Campaign, CampaignAnnouncementHandle>()
  readonly #campaignBlocks = new CampaignBlockIndex()
  readonly #routes: Router
  /** Nodes that registered for any campaign. */
  readonly #registered = new Set<NodeId>()
  readonly #cleanup: (() => void)[] = []
  #services: Services | null = null

  constructor(components: RequesterComponents, init: RequesterInit) {
    this.#components = components
    this.#init = resolveRequesterInit(init)
    this.#routes = components.routes ?? createRouter()
  }

  async start(signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted()
    if (this.#services !== null) return
    const { sealing } = this.#components
    const database = openDatabase(
      this.#init.journal,
      JOURNAL_MIGRATIONS,
      sealing && { ...sealing, late: true },
    )
    const log = createDeferredSync(database)
    const journal = createJournal(database)
    const { mesh, clock, revocations, trusted = new Set<NodeId>() } = this.#components
    const loop = new CoordinatorLoop(
      { ...this.#components, journal, log, trusted },
      this.#init.commitPeriod,
      (campaign, effects) => this.#carryOut(campaign, effects),
    )
    const outputs = new OutputStore(journal, this.#components.results)
    const find = (id: CampaignId): Campaign | undefined => this.#campaigns.current(id)
    const isRegistered = (node: NodeId): boolean => this.#registered.has(node)
    const checkpoints = new LegacyCheckpointService({ ...this.#components, loop, find, isRegistered })
    const agreedCheckpoints = new AgreedCheckpointService(
      { ...this.#components, loop, find, isRegistered },
      this.#init,
    )
    const announcementOf = (campaign: Campaign) => this.#announcements.get(campaign)
    const monitor = new WorkerMonitor(
      { ...this.#components, loop, campaigns: this.#campaigns, announcementOf },
      this.#init,
    )
    const delivery = new EffectSender(
      { ...this.#components, journal, outputs, checkpoints, agreedCheckpoints },
      this.#init,
      loop,
    )
    const checking = new ResultChecker({ ...this.#components, journal, outputs, loop })
    const local = { ...this.#components, journal, outputs, loop, executor: () => checking.executor() }
    const disputing = new DisputeResolver(local, this.#init)
    const referee = new Referee(local)
    const parts = { delivery, checkpoints, agreedCheckpoints, monitor, checking, disputing, referee }
    this.#services = { database, log, journal, outputs, loop, ...parts }
    // Delete output files that a crash left without a journal entry.
    await outputs.tidy()
    for (const stored of journal.load()) await this.#resume(stored)
    const reputation = createJournalReputationSource(database, this.#components.reputation)
    this.#cleanup.push(
      registerRequesterHandlers({
        mesh,
        clock,
        verifyToken: this.#components.verifyToken,
        reputation,
        mayWork: this.#components.mayWork ?? (() => true),
        onConsent: this.#components.onConsent ?? (() => undefined),
        loop,
        routes: this.#routes,
        find,
        maxNodes: this.#init.maxNodes,
        random: this.#components.random,
        version: this.#init.version,
        isRegistered,
      }),
      registerCampaignStatusHandler({ mesh, clock, find, isRegistered }),
      registerImageTracker({ ...this.#components, loop, find, isRegistered }),
      checkpoints.open(),
      agreedCheckpoints.open(),
      () => monitor.stop(),
      revocations?.onRevoked(({ tokens }) => monitor.revoked(tokens)) ?? (() => {}),
      mesh.onPeer((peer, state) => {
        if (state === 'disconnected') monitor.disconnected(peer)
        else for (const announcement of this.#announcements.values()) announcement.joined()
      }),
    )
  }

  async stop(): Promise<void> {
    const services = this.#services
    if (services === null) return
    this.#services = null
    for (const clean of this.#cleanup.splice(0)) clean()
    for (const announcement of this.#announcements.values()) announcement.end()
    services.loop.stop()
    const stopped = new AskeeError('compute/stopped', 'the requester has stopped')
    for (const campaign of this.#campaigns.currents()) {
      campaign.abort.abort(stopped)
      for (const unpin of campaign.unpin.splice(0)) unpin()
      campaign.finished.reject(stopped)
    }
    this.#announcements.clear()
    this.#campaignBlocks.clear()
    this.#registered.clear()
    this.#campaigns.clear()
    await services.checking.stop()
    await services.log.close()
    services.database.close()
  }

  async submit(request: CampaignRequest): Promise<CampaignId> {
    const { journal } = this.#started()
    const draft = await prepareCampaign(this.#components, request, this.#init.policy, this.#admissions)
    const { signed, submitted, config, inputs, blobs, unpin } = draft
    try {
      const written = { id: signed.id, manifest: signed.bytes, submitted }
      await this.#runCooperatively(journal.create(written, config, blobs))
      const routes = this.#routes.open(signed.manifest.kind)
      const about = { signed, inputs, submitted, state: initialCoordinatorState(config), routes }
      const campaign = createCampaign(about, this.#init.silence)
      campaign.chunks = draft.chunks
      // One by one: a spread of 100,000 arguments can overflow the stack.
      for (const release of unpin) campaign.unpin.push(release)
      this.#open(campaign)
      return signed.id
    } catch (error) {
      for (const release of unpin) release()
      throw error
    }
  }

  list(): readonly CampaignSummary[] {
    return this.#campaigns.list(this.#components.clock.now())
  }

  report(id: CampaignId): CampaignReport {
    const { journal } = this.#started()
    return buildCampaignReport(
      buildCampaignOverview(journal, this.#read(id), this.#components.clock.now()),
      (digest) => {
        if (!journal.hasFile(this.find(id), digest)) return journal.blob(this.find(id), digest)
        throw new AskeeError(
          'compute/large-results',
          'results above 64 KiB are read one by one, with output()',
        )
      },
    )
  }

  async overview(id: CampaignId): Promise<CampaignOverview> {
    const { journal } = this.#started()
    const campaign = await this.#runCooperatively(this.#campaigns.read(id, journal))
    return buildCampaignOverview(journal, campaign, this.#components.clock.now())
  }

  task(id: CampaignId, index: number): TaskOverview {
    const campaign = this.#read(id)
    const task = campaign.state.tasks[index]
    if (task === undefined) throw new AskeeError('compute/unknown-task', `the campaign has no task ${index}`)
    return buildTaskOverview(campaign, task, index)
  }

  async output(id: CampaignId, digest: Digest, range?: ByteRange): Promise<Uint8Array | undefined> {
    return this.#started().outputs.read(this.find(id), digest, range)
  }

  proof(id: CampaignId, digest: Digest): Uint8Array | undefined {
    return this.#started().journal.document(this.find(id), digest)
  }

  async outputSize(id: CampaignId, digest: Digest): Promise<number | undefined> {
    return this.#started().outputs.sizeOf(this.find(id), digest)
  }

  find(id: string): CampaignId {
    return this.#campaigns.find(id)
  }

  async cancel(id: CampaignId, reason: string): Promise<void> {
    const campaign = this.#campaigns.current(this.find(id))
    const now = this.#components.clock.now()
    if (campaign !== undefined) await this.#started().loop.feed(campaign, { type: 'cancelled', now, reason })
    if ((campaign ?? this.#read(id)).state.phase === 'cancelled') return
    throw new AskeeError(
      'compute/over',
      `every task of the campaign ${id} is decided: nothing is left to cancel`,
    )
  }

  async wait(id: CampaignId, signal?: AbortSignal): Promise<CampaignReport> {
    await this.ended(id, signal)
    const overview = await this.overview(id)
    const outputs = new Map<Digest, Uint8Array | undefined>()
    for (const { result } of overview.tasks) {
      if (result !== null) outputs.set(result.output, await this.output(id, result.output))
    }
    return buildCampaignReport(overview, (digest) => outputs.get(digest))
  }

  async ended(id: CampaignId, signal?: AbortSignal): Promise<void> {
    const campaign = this.#campaigns.current(this.find(id))
    signal?.throwIfAborted()
    if (campaign === undefined) return
    const aborted = Promise.withResolvers<never>()
    const onAbort = (): void => aborted.reject(signal?.reason)
    signal?.addEventListener('abort', onAbort, { once: true })
    try {
      await Promise.race([campaign.finished.promise, aborted.promise])
    } finally {
      signal?.removeEventListener('abort', onAbort)
    }
  }

  onEvent(listener: (event: CampaignEvent) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  needs(): { readonly blocks: readonly Digest[]; readonly results: readonly Digest[] } {
    return { blocks: this.#campaignBlocks.digests(), results: [...this.#started().journal.files()] }
  }

  mayFetch(peer: NodeId, digest: Digest): boolean {
    return (
      this.#campaignBlocks.isFor(peer, digest, this.#components.clock.now()) ||
      (this.#services?.checkpoints.isFor(peer, digest) ?? false) ||
      (this.#services?.agreedCheckpoints.isFor(peer, digest) ?? false)
    )
  }

  #started(): Services {
    if (this.#services === null) throw new AskeeError('compute/stopped', 'the requester is not started')
    return this.#services
  }

  #read(id: CampaignId): CampaignReportInput {
    return runGeneratorToEnd(this.#campaigns.read(id, this.#started().journal))
  }

  /** Resumes a journaled campaign from its last durable state. */
  async #resume(stored: JournaledCampaign): Promise<void> {
    const { journal, loop, agreedCheckpoints } = this.#started()
    const signed = verifyManifest(stored.manifest)
    const list =
      journal.blob(signed.id, signed.manifest.inputs) ??
      (await this.#components.blocks.get(signed.manifest.inputs))
    const inputs = list === undefined ? [] : decodeInputList(list)
    const { submitted, state } = stored
    for (const node of Object.keys(state.nodes)) this.#registered.add(node as NodeId)
    const routes = this.#routes.open(signed.manifest.kind)
    const campaign = createCampaign({ signed, submitted, state, inputs, routes }, this.#init.silence)
    if (state.phase !== 'running') {
      this.#campaigns.add(campaign)
      campaign.finished.resolve()
      if (Object.keys(state.unsettled).length === 0) {
        this.#end(campaign, stored.isTidy)
        return
      }
    } else {
      const { module, inputs: list } = signed.manifest
      for (const digest of new Set([module, list, ...this.#largeInputs(campaign)])) {
        campaign.unpin.push(this.#components.blocks.pin(digest))
      }
      const image = sharedImageOf(signed.manifest)
      // Lost shared data, like a lost input, fails the downloads of volunteers and not the start of this node.
      const pinned =
        image && (await pinImage(this.#components.blocks, image, campaign.unpin).catch(() => undefined))
      campaign.chunks = pinned?.chunks ?? []
      await agreedCheckpoints.restore(campaign)
      this.#open(campaign)
      const now = this.#components.clock.monotonic()
      for (const lease of state.leases.values()) {
        if (lease.stage !== 'live' && !lease.away) continue
        // This node's downtime does not count against its workers' leases.
        const span = state.config.wallTime + state.config.policy.leaseSlack
        monitorLease(campaign.liveness, lease.id, lease.node, now, now + span, 'unknown')
      }
    }
    loop.post(campaign, { type: 'resumed', now: this.#components.clock.now() })
  }

  #open(campaign: Campaign): void {
    const { signed } = campaign
    this.#campaigns.add(campaign)
    this.#campaignBlocks.add(campaign)
    campaign.finished.promise.catch(() => undefined)
    const { announceFirst: first, announceLongest: longest } = this.#init
    this.#announcements.set(campaign, startAnnouncingCampaign(this.#components, { first, longest }, signed))
    this.#started().monitor.begin()
  }

  #largeInputs(campaign: Campaign): readonly Campaign['inputs'][number][] {
    const { journal } = this.#started()
    return campaign.inputs.filter((digest) => !journal.holds(campaign.signed.id, digest))
  }

  #carryOut(campaign: Campaign, effects: readonly CoordinatorEffect[]): void {
    const services = this.#services
    if (services === null) return
    services.delivery.carryOut(campaign, effects)
    services.agreedCheckpoints.carryOut(campaign, effects)
    services.checking.carryOut(campaign, effects)
    services.disputing.carryOut(campaign, effects)
    services.referee.carryOut(campaign, effects)
    for (const effect of effects) {
      if (effect.type === 'finished') this.#finish(campaign)
      if (effect.type === 'registered') this.#registered.add(effect.node)
      const event = toCampaignEvent(campaign.signed.id, effect, (record) =>
        buildAccusation(services.journal, campaign, record),
      )
      if (event !== undefined) this.#emit(event)
    }
    const { state } = campaign
    const isOver = state.phase !== 'running' && Object.keys(state.unsettled).length === 0
    if (isOver && this.#campaigns.current(campaign.signed.id) === campaign) this.#end(campaign, false)
  }

  /** Frees a fully settled campaign's memory, and deletes the stored data that only a running campaign needs. */
  #end(campaign: Campaign, isTidy: boolean): void {
    const { journal, outputs, delivery, checking, referee } = this.#started()
    delivery.forget(campaign)
    checking.forget(campaign)
    referee.forget(campaign)
    this.#campaigns.end(campaign, this.#components.clock.now())
    if (isTidy) return
    this.#runCooperatively(journal.tidy(campaign.signed.id, campaign.state))
      .then(() => outputs.tidy())
      .catch((error: unknown) => {
        // The cleanup is retried at the next start.
        this.#components.logger.debug({ error: errorText(error) }, 'some data of a campaign was not deleted')
      })
  }

  #runCooperatively<T>(steps: Generator<void, T>): Promise<T> {
    const { journal } = this.#started()
    return runCooperatively(this.#components, steps, () => this.#services?.journal === journal)
  }

  #finish(campaign: Campaign): void {
    this.#announcements.get(campaign)?.end()
    this.#announcements.delete(campaign)
    this.#campaignBlocks.remove(campaign)
    for (const unpin of campaign.unpin.splice(0)) unpin()
    campaign.finished.resolve()
  }

  #emit(event: CampaignEvent): void {
    for (const listener of this.#listeners) {
      try {
        listener(event)
      } catch (error) {
        this.#components.logger.warn({ error: errorText(error) }, 'a listener of campaign events failed')
      }
    }
  }
}

/** The resources and services that exist between `start` and `stop`. */
interface Services {
  readonly monitor: WorkerMonitor
  readonly database: Database
  readonly log: DeferredSync
  readonly journal: Journal
  readonly outputs: OutputStore
  readonly loop: CoordinatorLoop
  readonly delivery: EffectSender
  readonly checkpoints: LegacyCheckpointService
  readonly agreedCheckpoints: AgreedCheckpointService
  readonly checking: ResultChecker
  readonly disputing: DisputeResolver
  readonly referee: Referee
}
