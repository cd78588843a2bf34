import { Semaphore } from '@askee/compute-protocol/semaphore'
import type { TransferStatus } from '@askee/compute-protocol/transfers'
import {
  AskeeError,
  type BlockProgress,
  type CampaignId,
  type Digest,
  errorText,
  ListenerSet,
  type NodeId,
} from '@askee/core'
import { closeWhenSynced, migrateExitCodes } from '@askee/store'
import { createRouter, type Router } from '@askee/trust/routing'
import { isPrivate, modeOf } from './admission/campaign-access.ts'
import { AdmissionRegistry } from './admission/registry.ts'
import type {
  Attributions,
  CallIndex,
  CampaignAnnotation,
  CampaignChange,
  CampaignEvent,
  CampaignEvidence,
  CampaignOverview,
  CampaignReport,
  CampaignRequest,
  CampaignSelection,
  CampaignSummary,
  JobWaits,
  Requester,
  RequesterHistory,
  TaskNames,
  TaskOverview,
  TaskRows,
  VolunteerActivity,
  VolunteerLoad,
} from './api.ts'
import { type Campaign, createCampaign, untilFinished } from './campaigns/campaign.ts'
import { toCampaignEvent } from './campaigns/campaign-events.ts'
import { registerCampaignStatusHandler } from './campaigns/campaign-status.ts'
import { CampaignRegistry } from './campaigns/campaigns.ts'
import { copyCampaign } from './campaigns/copy.ts'
import { deleteCampaigns, listOwnBlocks } from './campaigns/deletion.ts'
import { prepareCampaign } from './campaigns/draft.ts'
import { openEvidence } from './campaigns/evidence.ts'
import { assertOneNamePerTask } from './campaigns/jobs.ts'
import {
  buildAccusation,
  buildCampaignOverview,
  buildCampaignReport,
  type CampaignReportInput,
  readSmallOutput,
  readTaskOverview,
} from './campaigns/report.ts'
import { restoreCampaign } from './campaigns/restore.ts'
import { storeCampaign } from './campaigns/store.ts'
import { explainJob } from './campaigns/waits.ts'
import type { CoordinatorEffect } from './coordinator/state/events.ts'
import type { StateRecordKey } from './coordinator/state/types.ts'
import { type RequesterInit, type ResolvedRequesterInit, resolveRequesterInit } from './init.ts'
import { runCooperatively, runGeneratorToEnd } from './journal/generators.ts'
import type { JournaledCampaign } from './journal/journal.ts'
import { startAnnouncingCampaign } from './protocol/announcer.ts'
import { postponeOffers, registerRequesterHandlers } from './protocol/handlers.ts'
import { registerLostWorkHandler } from './protocol/lost-work.ts'
import { type Components, openServices, type Services } from './services.ts'
import { mayFetchBlock, recordServing } from './transfers/block-access.ts'
import { CampaignBlockIndex } from './transfers/campaign-blocks.ts'
import { registerImageTracker } from './transfers/image-tracker.ts'
import type { ByteRange } from './transfers/outputs.ts'
import { createJournalReputationSource } from './volunteers/reputation.ts'
import { changedLoads, listActivities } from './volunteers/volunteer-activity.ts'

export function createRequester(components: Components, init: RequesterInit): Requester {
  return new JournalingRequester(components, init)
}

class JournalingRequester implements Requester {
  readonly admission: AdmissionRegistry
  readonly #components: Components
  readonly #init: ResolvedRequesterInit
  readonly #listeners = new ListenerSet<[CampaignEvent]>((error) =>
    this.#components.logger.warn({ error: errorText(error) }, 'a listener of job events failed'),
  )
  readonly #loadListeners = new ListenerSet<[VolunteerLoad]>((error) =>
    this.#components.logger.warn({ error: errorText(error) }, 'a listener of volunteer loads failed'),
  )
  readonly #applicationListeners = new ListenerSet<[NodeId]>((error) =>
    this.#components.logger.warn({ error: errorText(error) }, 'a listener of applications failed'),
  )
  /** Lets only one module be validated at a time, because validation may take a thread and much memory. */
  readonly #validations = new Semaphore(1)
  readonly #campaigns = new CampaignRegistry()
  readonly #campaignBlocks = new CampaignBlockIndex()
  readonly #routes: Router
  /** Nodes that registered for any campaign. */
  readonly #registered = new Set<NodeId>()
  readonly #cleanup: (() => void)[] = []
  readonly #endPostponement: () => void
  #services: Services | null = null

  constructor(components: Components, init: RequesterInit) {
    this.#components = components
    this.#init = resolveRequesterInit(init)
    this.#endPostponement = postponeOffers(components.mesh)
    this.#routes = components.routes ?? createRouter()
    const runningModes = () => this.#campaigns.running().map((campaign) => modeOf(this.admission, campaign))
    this.admission = new AdmissionRegistry(components, this.#init.admission, runningModes)
  }

  get attributions(): Attributions {
    return this.#started().ctx.attributions
  }

  get calls(): CallIndex {
    return this.#started().journal.calls
  }

  get history(): RequesterHistory {
    return this.#started().ctx.history
  }

  async start(signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted()
    if (this.#services !== null) return
    const components = this.#components
    const { mesh, revocations } = components
    this.#services = openServices(components, {
      init: this.#init,
      admission: this.admission,
      campaigns: this.#campaigns,
      campaignBlocks: this.#campaignBlocks,
      isRegistered: (node) => this.#registered.has(node),
      run: this.#runCooperatively.bind(this),
      carryOut: this.#carryOut.bind(this),
    })
    const { ctx, database, journal, outputs, monitor, admissions, agreedCheckpoints } = this.#services
    // Volunteers may reconnect while the campaigns are being loaded.
    this.#cleanup.push(mesh.onPeer((peer, state) => monitor[state](peer)))
    // A full disk must not fail the start. The next one continues where this fails.
    await migrateExitCodes(database, outputs).catch((error: unknown) =>
      components.logger.debug({ error: errorText(error) }, 'some exit codes were not read'),
    )
    for (const stored of journal.load()) {
      if ('summary' in stored) {
        this.#campaigns.end(stored.summary)
        for (const node of stored.nodes) this.#registered.add(node)
      } else await this.#resume(stored)
    }
    // Delete output files that a crash left without a journal entry.
    await outputs.tidy()
    this.#reserveStorage()
    const reputation = createJournalReputationSource(database, components.reputation)
    this.#endPostponement()
    this.#cleanup.push(
      ...registerRequesterHandlers({ ...ctx, reputation, routes: this.#routes }),
      admissions.open(
        () => monitor.peerCount,
        (node) => this.#applicationListeners.emit(node),
      ),
      registerCampaignStatusHandler(ctx),
      registerImageTracker(ctx, (campaign, node) => admissions.addSource(campaign, node)),
      registerLostWorkHandler(ctx),
      agreedCheckpoints.open(),
      () => monitor.stop(),
      revocations?.onRevoked(({ tokens }) => monitor.revoked(tokens)) ?? (() => {}),
    )
  }

  async stop(): Promise<void> {
    this.#endPostponement()
    const services = this.#services
    if (services === null) return
    this.#services = null
    for (const clean of this.#cleanup.splice(0)) clean()
    for (const { announcer } of this.#campaigns.currents()) announcer?.end()
    services.loop.stop()
    const stopped = new AskeeError('compute/stopped', 'the requester has stopped')
    for (const campaign of this.#campaigns.currents()) {
      campaign.abort.abort(stopped)
      for (const unpin of campaign.unpin.splice(0)) unpin()
      campaign.finished.reject(stopped)
    }
    this.#campaignBlocks.clear()
    this.admission.close()
    this.#registered.clear()
    this.#campaigns.clear()
    services.referee.stop()
    this.#updateSleepInhibitor()
    await services.checking.stop()
    await services.log.close()
    await closeWhenSynced(services.database)
  }

  submit(request: CampaignRequest): Promise<CampaignId> {
    return this.#campaigns.createOnce(request.idempotencyKey, () => this.#create(request))
  }

  async #create(request: CampaignRequest): Promise<CampaignId> {
    const services = this.#started()
    const { journal, queue } = services
    assertOneNamePerTask(request.taskNames, request.inputs.length)
    this.admission.assertUsable(request.admission)
    // An empty journal is cheap to convert to the format that can shrink.
    if (this.#components.quota && journal.usedBytes() === 0) await this.#runCooperatively(journal.purge([]))
    const draft = await prepareCampaign(this.#components, request, this.#init, this.#validations)
    const { signed, submitted, inputs, chunks, unpin } = draft
    let replaced: readonly CampaignId[]
    try {
      const { state, replaced: earlier } = await storeCampaign(services, draft, request)
      replaced = earlier
      const about = { signed, inputs, submitted, state, routes: this.#routes.open(signed.manifest.kind) }
      this.#open({ ...createCampaign(about, this.#init.silence), chunks, unpin })
    } catch (error) {
      for (const release of unpin) release()
      throw error
    }
    for (const one of replaced) await queue.refresh(one)
    return signed.id
  }

  list(only?: CampaignSelection): readonly CampaignSummary[] {
    return this.#services?.queue.list(only) ?? []
  }

  countCampaigns(): number {
    return this.#campaigns.size
  }

  async annotate(id: CampaignId, change: CampaignAnnotation): Promise<void> {
    await this.#started().queue.annotate(this.find(id), change)
  }

  async copy(id: CampaignId, job?: string): Promise<CampaignId> {
    const copy = await copyCampaign(this.#started(), this.find(id), job)
    await this.#resume(copy)
    return copy.id
  }

  taskRows(id: CampaignId): TaskRows | undefined {
    return this.#started().journal.catalog.taskRows(this.find(id))
  }

  taskNames(id: CampaignId): TaskNames | undefined {
    return this.#started().journal.catalog.taskNames(this.find(id))
  }

  exitCodes(id: CampaignId): ReadonlyMap<Digest, number> {
    return this.#started().journal.catalog.exitCodes(this.find(id))
  }

  listBlocks(): AsyncIterable<Digest> {
    const { ctx, journal } = this.#started()
    return listOwnBlocks(ctx, journal.manifests(), () => true)
  }

  async delete(ids: readonly CampaignId[], force = false): Promise<void> {
    const found = ids.map((id) => this.find(id))
    await deleteCampaigns(this.#started().ctx, found, force)
    this.#reserveStorage()
  }

  storedBytes(): number {
    return this.#services?.outputs.usedBytes() ?? 0
  }

  report(id: CampaignId): CampaignReport {
    const { journal } = this.#started()
    const overview = buildCampaignOverview(journal, this.#read(id), this.#components.clock.now())
    return buildCampaignReport(overview, (digest) => readSmallOutput(journal, overview.id, digest))
  }

  async overview(id: CampaignId): Promise<CampaignOverview> {
    const { journal, queue } = this.#started()
    const campaign = await this.#runCooperatively(this.#campaigns.read(id, journal))
    const overview = buildCampaignOverview(journal, campaign, this.#components.clock.now())
    return { ...overview, ...queue.describe(overview.id) }
  }

  task(id: CampaignId, index: number): TaskOverview {
    return readTaskOverview(this.#started().journal, this.#read(id), index)
  }

  async output(id: CampaignId, digest: Digest, range?: ByteRange): Promise<Uint8Array | undefined> {
    return this.#started().outputs.read(this.find(id), digest, range)
  }

  evidence(id: CampaignId): CampaignEvidence {
    return openEvidence(this.#started(), this.find(id))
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
    const text = `every task of the job ${id} is decided: nothing is left to cancel`
    throw new AskeeError('compute/over', text)
  }

  async schedule(id: CampaignId, { held, ...change }: CampaignChange): Promise<CampaignSummary> {
    const campaign = this.#campaigns.current(this.find(id))
    if (campaign?.state.phase !== 'running') throw new AskeeError('compute/over', `job ${id} has ended`)
    const now = this.#components.clock.now()
    const hold = held !== undefined && { isHeld: held }
    await this.#started().loop.feed(campaign, { type: 'scheduled', now, ...change, ...hold })
    this.#updateSleepInhibitor()
    return this.#started().queue.summarize(campaign)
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
    if (campaign !== undefined) await untilFinished(campaign, signal)
  }

  onEvent(listener: (event: CampaignEvent) => void): () => void {
    return this.#listeners.add(listener)
  }

  onVolunteerLoad(listener: (load: VolunteerLoad) => void): () => void {
    return this.#loadListeners.add(listener)
  }

  onApplication(listener: (node: NodeId) => void): () => void {
    return this.#applicationListeners.add(listener)
  }

  requestApplication(node: NodeId): void {
    this.#services?.admissions.askToReapply(node)
  }

  volunteerActivities(): Iterable<readonly [NodeId, VolunteerActivity]> {
    if (this.#services?.loop.writeError !== undefined) return []
    return listActivities(this.#campaigns.currents(), this.#components.clock.now())
  }

  waits(id: CampaignId, known: ReadonlyMap<NodeId, number | null> = new Map()): JobWaits {
    return explainJob(this.#started(), this.find(id), known)
  }

  needs(): { readonly blocks: readonly Digest[]; readonly results: readonly Digest[] } {
    return { blocks: this.#campaignBlocks.digests(), results: [...this.#started().journal.files()] }
  }

  mayFetch(peer: NodeId, digest: Digest): boolean {
    return this.#services !== null && mayFetchBlock(this.#services, peer, digest)
  }

  onServing(peer: NodeId, digest: Digest, progress: BlockProgress): void {
    if (this.#services !== null) recordServing(this.#services, peer, digest, progress)
  }

  transfers(): TransferStatus[] {
    return this.#services?.ctx.transfers.list((id) => this.#campaigns.current(id)) ?? []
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
    const { journal, loop, agreedCheckpoints, monitor } = this.#started()
    const { blocks, clock } = this.#components
    const campaign = await restoreCampaign(
      { journal, blocks, router: this.#routes },
      stored,
      this.#init.silence,
    )
    const { state } = campaign
    for (const node of Object.keys(state.nodes)) this.#registered.add(node as NodeId)
    if (state.phase !== 'running') {
      this.#campaigns.add(campaign)
      campaign.finished.resolve()
      if (Object.keys(state.unsettled).length === 0) return this.#end(campaign, stored.isTidy)
    } else {
      await agreedCheckpoints.restore(campaign)
      this.#open(campaign)
      const nodeKeys = Object.values(state.nodes).map(({ id }) => `node/${id}` as const)
      for (const load of changedLoads(campaign, nodeKeys)) this.#loadListeners.emit(load)
      monitor.resume(campaign)
    }
    loop.post(campaign, { type: 'resumed', now: clock.now() })
  }

  #open(campaign: Campaign): void {
    this.#campaigns.add(campaign)
    this.#campaignBlocks.add(campaign)
    campaign.finished.promise.catch(() => undefined)
    const { monitor } = this.#started()
    campaign.announcer = startAnnouncingCampaign(
      this.#components,
      this.#init,
      campaign.signed,
      // Before the first offers, only the connections show how large the crowd is.
      () => Math.max(campaign.state.present.size, monitor.peerCount),
      () => isPrivate(this.admission, campaign),
    )
    monitor.begin()
    this.#updateSleepInhibitor()
  }

  #reserveStorage(): void {
    this.#components.quota?.reserve(this.storedBytes())
  }

  #updateSleepInhibitor(linger = 0): void {
    const isWanted = this.#campaigns.running().some(({ state }) => !state.isHeld)
    this.#components.sleepInhibitor?.set(isWanted, linger)
  }

  #carryOut(
    campaign: Campaign,
    effects: readonly CoordinatorEffect[],
    changes: Iterable<StateRecordKey>,
  ): void {
    const services = this.#services
    if (services === null) return
    const { delivery, agreedCheckpoints, checking, disputing, referee, journal } = services
    const { id } = campaign.signed
    for (const service of [delivery, agreedCheckpoints, checking, disputing, referee])
      service.carryOut(campaign, effects)
    for (const load of changedLoads(campaign, changes)) this.#loadListeners.emit(load)
    for (const effect of effects) {
      if (effect.type === 'finished') this.#finish(campaign)
      if (effect.type === 'lease-lost') campaign.problems.record(effect.node, 'task', effect.reason)
      if (effect.type === 'registered') this.#registered.add(effect.node)
      const event = toCampaignEvent(id, effect, (record) => buildAccusation(journal, id, record))
      if (event !== undefined) this.#listeners.emit(event)
    }
    services.queue.enforceFailureLimit(campaign, effects)
    const isOver = campaign.state.phase !== 'running' && Object.keys(campaign.state.unsettled).length === 0
    if (isOver && this.#campaigns.current(id) === campaign) this.#end(campaign, false)
  }

  /** Frees a fully settled campaign's memory, and deletes the stored data that only a running campaign needs. */
  #end(campaign: Campaign, isTidy: boolean): void {
    const { journal, outputs, delivery, checking, referee, queue } = this.#started()
    for (const service of [delivery, checking, referee]) service.forget(campaign)
    outputs.forget(campaign.signed.id)
    const now = this.#components.clock.now()
    queue.archive(campaign, isTidy ? undefined : now)
    if (isTidy) return
    const inputs = [campaign.signed.manifest.inputs, ...campaign.inputs]
    this.#runCooperatively(journal.tidy(campaign.signed.id, campaign.state, now, inputs))
      .then(() => outputs.tidy())
      .then(() => this.#reserveStorage())
      .catch((error: unknown) => {
        // The cleanup is retried at the next start.
        this.#components.logger.debug({ error: errorText(error) }, 'some data of a job was not deleted')
      })
  }

  #runCooperatively<T>(steps: Generator<void, T>): Promise<T> {
    const { journal } = this.#started()
    return runCooperatively(this.#components, steps, () => this.#services?.journal === journal)
  }

  #finish(campaign: Campaign): void {
    campaign.announcer?.end()
    delete campaign.announcer
    // An optimizer submits its next campaign within seconds.
    this.#updateSleepInhibitor(5000)
    this.#campaignBlocks.remove(campaign)
    for (const unpin of campaign.unpin.splice(0)) unpin()
    campaign.finished.resolve()
  }
}
