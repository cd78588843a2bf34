import type { AdmissionStatus, Standing } from '@askee/compute-protocol/admission'
import type { Settlement } from '@askee/compute-protocol/documents'
import { CAMPAIGN_TOPIC, CAMPAIGN_TOPIC_V2 } from '@askee/compute-protocol/topic'
import { type TransferStatus, TransferTracker } from '@askee/compute-protocol/transfers'
import type { EndedTokensNotice, WorkRequest } from '@askee/consent'
import { AskeeError, type BlockProgress, type Digest, ListenerSet, type NodeId } from '@askee/core'
import type {
  AllowedWorkLevel,
  CompletedTask,
  ConsentResourceUsage,
  ConsentStorageUsage,
  RunningTaskProgress,
  SettledTask,
  Worker,
  WorkerStatus,
} from './api.ts'
import { CheckpointExchange } from './checkpoints/checkpoint-exchange.ts'
import { LostWorkReporter } from './checkpoints/lost-work.ts'
import { SavedTaskStore } from './checkpoints/saved-tasks.ts'
import type { WorkerComponents, WorkerJob } from './components.ts'
import type { WorkerContext } from './context.ts'
import { CampaignPrefetcher } from './data/campaign-prefetcher.ts'
import { ImageSwarm } from './data/image-swarm.ts'
import { LeaseDataStore, permitOf } from './data/lease-data.ts'
import { ModuleCache } from './data/module-cache.ts'
import { PartialFileSweeper } from './data/partial-files.ts'
import { Prefetcher } from './data/prefetcher.ts'
import { SharedImageCache } from './data/shared-images.ts'
import { isUploadHeld, UploadPolicy } from './data/uploads.ts'
import type { ExecutionContext } from './execution/execution.ts'
import { ConsentCheckedOperations } from './execution/gated-work.ts'
import { endRun, startRun } from './execution/lease-runner.ts'
import { RunRegistry } from './execution/run.ts'
import { countUsableSlots } from './execution/scheduler.ts'
import { TraceService } from './execution/trace-service.ts'
import { resolveWorkerInit, type WorkerInit } from './init.ts'
import { EndedLeaseTracker } from './leases/ended-leases.ts'
import type { WorkerEffect } from './leases/events.ts'
import { isCommitted } from './leases/lease.ts'
import { acceptLeases } from './leases/lease-acceptor.ts'
import { LeaseJournal } from './leases/lease-journal.ts'
import { LeaseManager } from './leases/lease-manager.ts'
import { createNonceSource } from './leases/nonces.ts'
import { restoreLeases } from './leases/restore.ts'
import { type Ledger, openLedger } from './ledger.ts'
import { ConsentBandwidthLimiter } from './limits/consent-bandwidth.ts'
import { StorageQuotaManager } from './limits/consent-storage.ts'
import { CpuThrottle } from './limits/cpu-throttle.ts'
import { CpuTimeTracker } from './limits/cpu-time-tracker.ts'
import { DiskWriteBudget } from './limits/disk-write-budget.ts'
import { Maintenance } from './maintenance.ts'
import { CampaignFinder } from './protocol/campaign-finder.ts'
import { registerWorkerHandlers } from './protocol/handlers.ts'
import { HeartbeatSender } from './protocol/heartbeat.ts'
import { OfferService } from './protocol/offer-service.ts'
import { OutboxRegistry } from './protocol/outbox.ts'
import { assertRevealable, revealResults } from './protocol/reveal.ts'
import { buildWorkerStatus, estimateRunningTaskProgress } from './protocol/status.ts'
import { THAW_PERIOD } from './timing.ts'

export function createWorker(components: WorkerComponents, init: WorkerInit = {}): Worker {
  return new VolunteerWorker(components, resolveWorkerInit(init))
}

class VolunteerWorker implements Worker {
  readonly #context: ExecutionContext
  readonly #swarms: readonly ImageSwarm[]
  readonly #uploads: UploadPolicy
  readonly #traces: TraceService
  readonly #outboxes: OutboxRegistry
  readonly #heartbeats: HeartbeatSender
  readonly #maintenance: Maintenance
  readonly #offers: OfferService
  readonly #finder: CampaignFinder
  readonly #partialFiles: PartialFileSweeper
  readonly #cleanup: (() => void)[] = []
  readonly #verdicts = new ListenerSet<[SettledTask]>()
  #allowedWork: AllowedWorkLevel = 'all'
  /** The number of slots that requesters were last offered. */
  #offeredSlots: number
  #stopping: Promise<void> | null = null
  #abort = new AbortController()
  #ledger: Ledger | null = null
  #stopBeating = (): void => {}

  constructor(components: WorkerComponents, init: Required<WorkerInit>) {
    const { slots, processors, memoryBytes, requesterReputation } = init
    this.#offeredSlots = slots
    const limiters = {
      bandwidth: new ConsentBandwidthLimiter(components),
      storage: new StorageQuotaManager(components),
      transfers: new TransferTracker(components.clock),
      isPaused: () => leases.state.allowedWork !== 'all',
    }
    this.#partialFiles = new PartialFileSweeper({ ...components, ...limiters })
    const options = { slots, processors, memoryBytes, requesterReputation, partialFiles: this.#partialFiles }
    const leases = new LeaseManager(components, init, (effect) => this.#runEffect(effect))
    const context: WorkerContext = {
      ...components,
      ...limiters,
      init,
      gated: new ConsentCheckedOperations({ ...components, ...limiters, ...options }),
      leases,
      leaseData: new LeaseDataStore(),
      endedLeases: new EndedLeaseTracker(),
      runs: new RunRegistry({ leases, clock: components.clock }),
      ledger: () => this.#ledger,
      stopping: () => this.#abort.signal,
      supports: (requester, feature) => this.#offers.supports(requester, feature),
      intervalOf: (requester) => this.#heartbeats.intervalOf(requester),
    }
    const swarm = new ImageSwarm(context)
    const diskBudget = new DiskWriteBudget(context.clock, context.init.checkpointBytesPerDay)
    const lostWork = new LostWorkReporter(context)
    const images = new SharedImageCache({ ...context, swarm })
    const caches = { modules: new ModuleCache(context, images), images }
    this.#context = {
      ...context,
      ...caches,
      lostWork,
      journal: new LeaseJournal(context),
      prefetcher: new Prefetcher(context, new CampaignPrefetcher({ ...context, ...caches })),
      exchange: new CheckpointExchange(context),
      diskBudget,
      saved: new SavedTaskStore({ ...context, lostWork }, (bytes) => diskBudget.spend(bytes)),
      throttle: new CpuThrottle(context),
      cpuTimeTracker: new CpuTimeTracker(context),
      nonces: createNonceSource(components.identity),
      completions: new ListenerSet(),
    }
    this.#swarms = [swarm, this.#context.modules.swarm]
    this.#uploads = new UploadPolicy(context, this.#swarms, () => this.#allowedWork)
    this.#traces = new TraceService(this.#context)
    this.#outboxes = new OutboxRegistry(this.#context)
    this.#heartbeats = new HeartbeatSender(context)
    this.#maintenance = new Maintenance(this.#context, this.#heartbeats, this.#outboxes)
    this.#offers = new OfferService(
      context,
      (requester) => this.#finder.refresh(requester),
      (requester) => this.#finder.introduce(requester),
    )
    this.#finder = new CampaignFinder(context, (manifest) => this.#offers.onAnnouncement(manifest))
  }

  async start(signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted()
    if (this.#cleanup.length > 0) return
    const context = this.#context
    const { mesh, clock, timers, endings, init, leases, endedLeases, bandwidth } = context
    await context.storage.start()
    this.#partialFiles.start()
    signal?.throwIfAborted()
    this.#abort = new AbortController()
    this.#ledger = openLedger(init.journal, context.sealing, context.openDatabase)
    for (const [requester, fuel] of this.#ledger.credit()) leases.state.credit.set(requester, fuel)
    context.cpuTimeTracker.persistTo(this.#ledger)
    this.admit(this.#allowedWork)
    // Restore first, or a request for a stored result would be answered with "unknown".
    await restoreLeases(context)
    this.#stopBeating = timers.every(init.heartbeatPeriod, () => {
      this.#maintenance.run()
      this.#offerNewSlotCount()
      for (const requester of this.#partialFiles.sweep(() => leases.all())) this.#finder.relist(requester)
      this.#finder.poll()
    })
    this.#cleanup.push(
      this.#offers.registerClaimsHandler(),
      context.prefetcher.campaigns.open(this.#offers.offeredTo),
      this.#finder.listings.add((requester, manifests) => this.#partialFiles.onListing(requester, manifests)),
      ...this.#swarms.map((swarm) => swarm.open()),
      registerWorkerHandlers(mesh, {
        holdsLeaseOf: (requester) => leases.state.usage.has(requester) || endedLeases.has(requester),
        offeredTo: (requester) => this.#offers.offeredTo.has(requester),
        assign: (from, signed, message) => {
          const response = acceptLeases(context, from, signed, message)
          for (const { code } of response.refused)
            this.#onLeaseRefused({ requester: from, campaign: signed.id }, code)
          return response
        },
        reveal: (from, campaign, ids) => revealResults(context, from, campaign, ids),
        recall: (from, ids) => void leases.step({ type: 'recalled', now: clock.now(), from, leases: ids }),
        trace: async (from, request) => this.#traces.answer(leases.of(from, [request.lease])[0], request),
        hasLiveConsent: (requester) =>
          context.hasLiveConsent?.(requester) ?? this.#offers.offeredTo.has(requester),
        voidTickets: (from, tickets) => {
          for (const swarm of this.#swarms) swarm.voidTickets(from, tickets)
        },
        reapply: (from) => {
          this.#offers.invalidate(from)
          this.#finder.refresh(from)
        },
        settle: (from, settlement, document) => this.#settle(from, settlement, document),
        consentOf: (from, ids) => leases.of(from, ids)[0]?.consent,
        received: (from, consent, bytes) => bandwidth.received(from, consent, bytes),
        pace: (from, consent, bytes, signal) => bandwidth.takeForResponse(from, consent, bytes, signal),
        assertRevealable: (from, ids) => assertRevealable(context, from, ids),
      }),
      ...[CAMPAIGN_TOPIC, CAMPAIGN_TOPIC_V2].map((topic) =>
        mesh.subscribe(topic, ({ body }) =>
          this.#offers.onAnnouncement(body, (requester) => this.#finder.spreadOf(requester)),
        ),
      ),
      mesh.onPeer((peer, state) => {
        this.#finder[state](peer)
        leases.setReachable(peer, state === 'connected')
        if (state === 'disconnected') this.#offers.forget(peer)
        else for (const sender of [this.#heartbeats, this.#outboxes]) sender.hurry(peer)
      }),
      mesh.onConnectionReplaced?.((peer) => this.#finder.connected(peer)) ?? (() => {}),
      endings.onEnded((notice) => this.#onConsentsEnded(notice)),
    )
    for (const peer of mesh.peers()) {
      this.#finder.connected(peer)
      leases.setReachable(peer, true)
    }
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop().finally(() => {
      this.#stopping = null
    })
    return this.#stopping
  }

  async #stop(): Promise<void> {
    const { leaseData, leases, journal, prefetcher, images, saved, storage, cpuTimeTracker } = this.#context
    this.#stopBeating()
    await Promise.all([this.#saveAndHandOver(), this.#maintenance.stop()])
    for (const clean of this.#cleanup.splice(0)) clean()
    this.#abort.abort(new AskeeError('compute/stopped', 'the worker has stopped'))
    await journal.close()
    leaseData.clear()
    this.#outboxes.clear()
    this.#offers.invalidate()
    this.#heartbeats.hurry()
    leases.clear()
    prefetcher.update()
    images.close()
    await images.settled()
    saved.clear()
    await storage.settled()
    cpuTimeTracker.stop()
    // Closing syncs too, but a running sync would keep the write-ahead log open.
    await this.#ledger?.synced().catch(() => undefined)
    this.#ledger?.close()
    this.#ledger = null
  }

  /** Suspends all tasks, and offers their checkpoints to the requesters. Requests are still answered meanwhile. */
  async #saveAndHandOver(): Promise<void> {
    const { clock, throttle, leases, leaseData, journal, prefetcher, runs, saved, exchange, lostWork } =
      this.#context
    leases.step({ type: 'stopping', now: clock.now() })
    this.#traces.abort()
    prefetcher.update()
    throttle.setFrozen(false)
    this.#thawUntilStopped(() => true)
    // The leases are stored first, because a system that shuts down may not wait for the rest.
    await journal.save(leases.all())
    await Promise.all([runs.settled(), prefetcher.idle()])
    const handovers = leases.all().map(async (lease) => {
      const [data, checkpoint] = [leaseData.get(lease.id), saved.newestOf(lease)]
      if (data && checkpoint) await exchange.handOver(permitOf(data), lease.id, checkpoint)
    })
    await Promise.all([...handovers, lostWork.flush()])
  }

  status(): WorkerStatus {
    return buildWorkerStatus(this.#context, this.#context.cpuTimeTracker.sums())
  }

  progress(): Promise<RunningTaskProgress[]> {
    return estimateRunningTaskProgress(this.#context)
  }

  hasUncovered(requester: NodeId): boolean {
    return !!this.uncoveredWork(requester)
  }

  uncoveredWork(requester: NodeId): WorkRequest | undefined {
    return this.#offers.uncoveredWork(requester)
  }

  admissionOf(requester: NodeId): AdmissionStatus | undefined {
    return this.#finder.answerOf(requester)?.status
  }

  presentCredentials(): void {
    this.#finder.repeat()
    this.#finder.poll()
  }

  onListed(listener: (requester: NodeId) => void): () => void {
    return this.#finder.listings.add(listener)
  }

  onInherited(listener: Parameters<Worker['onInherited']>[0]): () => void {
    return this.#finder.inherited.add(listener)
  }

  standingWith(requester: NodeId): Standing | undefined {
    return this.#finder.answerOf(requester)?.standing
  }

  restrictionBy(requester: NodeId): Standing | undefined {
    return this.#finder.wasAdmitted(requester) ? undefined : this.standingWith(requester)
  }

  processorUse(): { used: number; allowed: number } {
    const { init, throttle } = this.#context
    const onePercent = init.processors / 100
    return { used: throttle.processors / onePercent, allowed: Math.min(100, throttle.limited / onePercent) }
  }

  mayFetch(peer: NodeId, digest: Digest): boolean {
    return this.#uploads.mayFetch(peer, digest)
  }

  paceServing(peer: NodeId, digest: Digest, bytes: number, signal?: AbortSignal): Promise<void> {
    return this.#uploads.pace(peer, digest, bytes, signal)
  }

  onServing(peer: NodeId, digest: Digest, progress: BlockProgress): void {
    this.#uploads.record(peer, digest, progress)
  }

  transfers(): TransferStatus[] {
    const allowedWork = this.#allowedWork
    return this.#context.transfers.list(({ direction }, { totalBytes }) =>
      direction === 'upload'
        ? isUploadHeld(allowedWork, totalBytes)
        : allowedWork === 'frozen' || allowedWork === 'nothing',
    )
  }

  limitTransfers(bytes: number): void {
    this.#context.bandwidth.limit(bytes)
  }

  async use(consents: readonly string[]): Promise<ConsentResourceUsage> {
    const [token = ''] = consents
    return {
      ...this.#context.throttle.useOf(consents),
      bytesPerSecond: this.#context.bandwidth.bytesPerSecond(token),
      storageBytes: (await this.storageUse(token))?.used ?? 0,
    }
  }

  async storageUse(consent: string): Promise<ConsentStorageUsage | undefined> {
    return this.#context.storage.use(consent)
  }

  admit(work: AllowedWorkLevel): void {
    const { clock, leases, throttle, prefetcher } = this.#context
    if (work === 'all' && this.#allowedWork !== 'all') {
      this.#offers.invalidate()
      this.#finder.repeat()
    }
    this.#allowedWork = work
    // Tasks must neither start nor freeze while the worker stops. The level applies from the next start.
    if (this.#stopping !== null) return
    throttle.setFrozen(work === 'frozen')
    if (work === 'nothing') this.#traces.abort()
    const effects = leases.step({ type: 'admitted', now: clock.now(), work })
    if (work === 'nothing' && effects.length > 0)
      this.#thawUntilStopped(() => this.#allowedWork === 'nothing')
    prefetcher.update()
  }

  limit(percent: number): void {
    const { throttle, init } = this.#context
    throttle.limit(percent >= 100 ? Number.POSITIVE_INFINITY : (percent / 100) * init.processors)
  }

  setSlots(slots: number, memoryBytes = Number.POSITIVE_INFINITY): void {
    const { clock, leases } = this.#context
    leases.step({ type: 'limited', now: clock.now(), limits: { slots, memoryBytes } })
    this.#offerNewSlotCount()
  }

  onCompleted(listener: (task: CompletedTask) => void): () => void {
    return this.#context.completions.add(listener)
  }

  onSettled(listener: (task: SettledTask) => void): () => void {
    return this.#verdicts.add(listener)
  }

  transferredBytes(): number {
    return this.#context.bandwidth.transferred
  }

  async untilStopped(consents: readonly string[]): Promise<void> {
    await Promise.all([this.#context.runs.settled(consents), this.#context.prefetcher.idle(consents)])
  }

  #offerNewSlotCount(): void {
    const slots = countUsableSlots(this.#context.leases.state)
    if (slots === this.#offeredSlots) return
    this.#offeredSlots = slots
    this.#finder.repeat()
  }

  /** Executes an effect of the state machine. Other effects are handled by the caller that applied the event. */
  #runEffect(effect: WorkerEffect): void {
    const { leaseData, endedLeases, storage, journal, runs, transfers } = this.#context
    if (effect.type === 'start') startRun(this.#context, effect.lease)
    else if (effect.type === 'grant') runs.grant(effect.lease)
    else if (effect.type === 'suspend') runs.get(effect.lease)?.suspend()
    else if (effect.type === 'commit') this.#outboxes.commit(effect)
    else if (effect.type === 'report') {
      const { lease, requester, code, until } = effect
      endedLeases.add(lease, requester, code)
      this.#onLeaseRefused(effect, code)
      if (code === 'consent/suspended' && journal.defer(lease, code)) return
      this.#outboxes.of(effect).push({ type: 'failure', lease, code, until })
    } else if (effect.type === 'forget') {
      const data = leaseData.forget(effect.lease)
      journal.forget(effect.lease)
      storage.withdraw(effect.lease)
      this.#traces.forget(effect.lease)
      if (data === undefined) return
      if (data.result !== null) {
        const { id: campaign, manifest } = data.signed
        endedLeases.addFinished(effect.lease, campaign, data)
        transfers.end(
          { campaign, peer: manifest.requester, direction: 'upload', kind: 'result' },
          data.result.outputDigest,
        )
      }
      endRun(this.#context, effect.lease, data, effect.reason)
      this.#outboxes.cancel(data.signed.id, data.consent, effect.lease)
    }
  }

  #onLeaseRefused(job: WorkerJob, code: string): void {
    this.#context.onTaskError?.(job, code)
    // A requester assigns nothing more to a node that lacked consent for a lease, until the node offers again.
    if (code.startsWith('consent/')) this.#offers.invalidate(job.requester)
  }

  #settle(from: NodeId, { campaign, settlements }: Settlement, document: Uint8Array): void {
    const now = this.#context.clock.now()
    for (const { lease, outcome: verdict } of settlements) {
      const [own] = this.#context.leases.of(from, [lease])
      if (own?.campaign === campaign && isCommitted(own) && verdict !== 'cancelled')
        this.#verdicts.emit({ requester: from, campaign, task: own.task, verdict })
    }
    const effects = this.#context.leases.step({ type: 'settled', now, from, campaign, settlements })
    const credited = effects.find((effect) => effect.type === 'credited')
    if (credited === undefined) return
    const { credit, requester } = credited
    this.#ledger?.take({ requester, campaign, received: now, document, credit })
  }

  /** Stops all work under the consents. Called synchronously when the owner ends them (CON-5). */
  #onConsentsEnded({ tokens, code }: EndedTokensNotice): void {
    const { clock, consents, leases, modules, gated, storage, images, saved } = this.#context
    const ids = leases.all().flatMap(({ id, consent }) => (tokens.includes(consent) ? [id] : []))
    if (ids.length > 0) leases.step({ type: 'consent-ended', now: clock.now(), leases: ids, code })
    this.#context.runs.kill(tokens, new AskeeError('compute/dropped', code))
    this.#context.prefetcher.update()
    modules.clear()
    for (const token of tokens) gated.ended(token)
    storage.forget(tokens.filter((token) => consents.hasEnded(token)))
    images.close(tokens)
    saved.prune((consent) => consents.hasEnded(consent), leases.state.live)
  }

  /** Repeatedly unfreezes the tasks that are being stopped, or user input would freeze them before they save a checkpoint. */
  #thawUntilStopped(isStopping: () => boolean): void {
    const { thaw, timers, runs } = this.#context
    if (thaw === undefined) return
    thaw()
    void runs.settled().then(timers.every(THAW_PERIOD, () => void (isStopping() && thaw())))
  }
}
