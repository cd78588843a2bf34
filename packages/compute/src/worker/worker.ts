import { AskeeError, type Digest, errorText, type LeaseId, type NodeId, type Timestamp } from '@askee/core'
import type {
  AllowedWorkLevel,
  ConsentResourceUsage,
  ConsentStorageUsage,
  RunningTaskProgress,
  Worker,
  WorkerStatus,
} from '../api.ts'
import type { Settlement } from '../protocol/documents.ts'
import type { ProtocolFeature } from '../protocol/features.ts'
import { CAMPAIGN_TOPIC, CAMPAIGN_TOPIC_V2 } from '../protocol/topic.ts'
import { Semaphore } from '../semaphore.ts'
import { ActiveRuns } from './active-runs.ts'
import { selectLeasesToEnd, WORKER_PAUSED_CODE } from './admitted.ts'
import { CheckpointExchange } from './checkpoint-exchange.ts'
import { CheckpointStore } from './checkpoint-store.ts'
import { registerSoftwareClaimsHandler } from './claims-handler.ts'
import type { WorkerComponents } from './components.ts'
import { ConsentCoverageChecker } from './consent-admission.ts'
import { ConsentBandwidthLimiter } from './consent-bandwidth.ts'
import { ConsentEndHandler } from './consent-end-handler.ts'
import { StorageQuotaManager } from './consent-storage.ts'
import { CpuThrottle } from './cpu-throttle.ts'
import { CpuTimeTracker } from './cpu-time-tracker.ts'
import { EndedLeaseTracker } from './ended-leases.ts'
import type { WorkerEffect } from './events.ts'
import { ConsentCheckedOperations } from './gated-work.ts'
import { registerWorkerHandlers } from './handlers.ts'
import { HeartbeatSender } from './heartbeats.ts'
import { ImageSwarm } from './image-swarm.ts'
import { resolveWorkerInit, type WorkerInit } from './init.ts'
import { LeaseAcceptor } from './lease-acceptor.ts'
import { LeaseDataStore } from './lease-data-store.ts'
import { LeaseManager } from './lease-manager.ts'
import { LeaseRunner } from './lease-runner.ts'
import { type Ledger, openLedger } from './ledger.ts'
import { ModuleCache } from './module-cache.ts'
import { createNonceSource } from './nonces.ts'
import { OfferService } from './offer-service.ts'
import { OutboxRegistry } from './outboxes.ts'
import { RevealService } from './reveal-service.ts'
import { estimateRunningTaskProgress } from './running-progress.ts'
import { SavedTaskStore } from './saved-tasks.ts'
import { SharedImageCache } from './shared-images.ts'
import type { WorkerLease } from './state.ts'
import { buildWorkerStatus } from './status.ts'
import { TraceService } from './trace-service.ts'

/** Maximum time that a block response waits for bandwidth. After that the request fails, and the peer retries. */
const SERVING_WAIT_MS = 15_000
const THAW_PERIOD_MS = 250

export function createWorker(components: WorkerComponents, init: WorkerInit = {}): Worker {
  return new VolunteerWorker(components, resolveWorkerInit(init))
}

class VolunteerWorker implements Worker {
  readonly #components: WorkerComponents
  readonly #init: Required<WorkerInit>
  readonly #leases: LeaseManager
  readonly #bandwidth: ConsentBandwidthLimiter
  readonly #storage: StorageQuotaManager
  readonly #slots: Semaphore
  readonly #throttle: CpuThrottle
  readonly #acceptor: LeaseAcceptor
  readonly #runner: LeaseRunner
  readonly #traceService: TraceService
  readonly #revealService: RevealService
  readonly #consentEndHandler: ConsentEndHandler
  readonly #saved: SavedTaskStore
  readonly #exchange: CheckpointExchange
  readonly #swarm: ImageSwarm
  readonly #images: SharedImageCache
  readonly #leaseData = new LeaseDataStore()
  readonly #running = new ActiveRuns()
  readonly #cpuTimeTracker: CpuTimeTracker
  readonly #endedLeases = new EndedLeaseTracker()
  readonly #outboxes: OutboxRegistry
  readonly #heartbeats: HeartbeatSender
  readonly #offerService: OfferService
  /** Requesters that this worker has made an offer to. */
  readonly #offeredTo = new Set<NodeId>()
  readonly #cleanup: (() => void)[] = []
  #admitted: AllowedWorkLevel = 'all'
  #abort = new AbortController()
  #ledger: Ledger | null = null
  #lastBeat: Timestamp | null = null

  constructor(components: WorkerComponents, init: Required<WorkerInit>) {
    this.#components = components
    this.#init = init
    const { slots, processors, memoryBytes, requesterReputation } = init
    const { checkpointPeriod, checkpointFuel, progressPeriod, queueTimeout } = init
    const leases = new LeaseManager(init, (effect) => this.#runEffect(effect))
    const bandwidth = new ConsentBandwidthLimiter(components)
    const storage = new StorageQuotaManager(components)
    const limits = { bandwidth, storage }
    const gated = new ConsentCheckedOperations({
      ...components,
      ...limits,
      requesterReputation,
      slots,
      processors,
      memoryBytes,
    })
    const supports = (requester: NodeId, feature: ProtocolFeature) =>
      this.#offerService.supports(requester, feature)
    const parts = { ...components, ...limits, leases, leaseData: this.#leaseData, gated, supports }
    const exchange = new CheckpointExchange(parts)
    const saved = new SavedTaskStore({
      ...parts,
      store: new CheckpointStore(parts),
      ledger: () => this.#ledger,
    })
    const consents = new ConsentCoverageChecker(components.consents, requesterReputation, limits)
    const modules = new ModuleCache({ ...parts, ledger: () => this.#ledger }, init)
    const isPaused = (): boolean => this.#admitted !== 'all'
    this.#swarm = new ImageSwarm({ ...parts, isPaused })
    this.#images = new SharedImageCache({ ...parts, swarm: this.#swarm, isPaused })
    this.#leases = leases
    this.#bandwidth = bandwidth
    this.#storage = storage
    this.#saved = saved
    this.#exchange = exchange
    this.#slots = new Semaphore(slots)
    this.#throttle = new CpuThrottle(components)
    this.#cpuTimeTracker = new CpuTimeTracker(components)
    this.#acceptor = new LeaseAcceptor({ ...parts, consents, saved, admitted: () => this.#admitted })
    const execution = {
      ...parts,
      modules,
      images: this.#images,
      saved,
      slots: this.#slots,
      throttle: this.#throttle,
      running: this.#running,
      cpuTimeTracker: this.#cpuTimeTracker,
      exchange,
      checkpointPeriod,
      checkpointFuel,
      progressPeriod,
      queueTimeout,
      nonces: createNonceSource(components.identity),
    }
    this.#runner = new LeaseRunner(execution)
    this.#traceService = new TraceService(execution)
    this.#consentEndHandler = new ConsentEndHandler({
      ...parts,
      gate: components.consents,
      consents,
      modules,
    })
    this.#revealService = new RevealService({
      ...parts,
      endedLeases: this.#endedLeases,
      consentEndHandler: this.#consentEndHandler,
    })
    const stopping = (): AbortSignal => this.#abort.signal
    const onDrop = (requester: NodeId, leases: readonly LeaseId[]): void => this.#dropped(requester, leases)
    const hasMore = (requester: NodeId): boolean => (leases.state.usage.get(requester)?.live ?? 0) > 0
    this.#outboxes = new OutboxRegistry(parts, init, onDrop, stopping, bandwidth, hasMore)
    const isFrozen = ({ stage }: WorkerLease): boolean => this.#admitted === 'frozen' && stage === 'running'
    const isHeld = (lease: LeaseId): boolean => leases.get(lease) !== undefined
    this.#heartbeats = new HeartbeatSender({ ...parts, onDrop, isHeld, isFrozen }, init)
    this.#offerService = new OfferService(
      {
        ...parts,
        consents,
        stopping,
        onOffer: (requester) => void this.#offeredTo.add(requester),
        step: (event) => leases.step(event),
        slots: () => leases.state.config.slots,
        isPaused,
      },
      init,
    )
  }

  async start(signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted()
    if (this.#cleanup.length > 0) return
    const { mesh, timers, endings } = this.#components
    await this.#storage.start()
    signal?.throwIfAborted()
    this.#abort = new AbortController()
    this.#ledger = openLedger(this.#init.journal, this.#components.sealing)
    for (const [requester, fuel] of this.#ledger.credit()) this.#leases.state.credit.set(requester, fuel)
    this.#cpuTimeTracker.persistTo(this.#ledger)
    this.#cleanup.push(
      registerSoftwareClaimsHandler(this.#components, this.#init.version, (one) =>
        this.#offerService.isOffering(one),
      ),
      this.#swarm.open(),
      registerWorkerHandlers(mesh, {
        holdsLeaseOf: (requester) =>
          this.#leases.state.usage.has(requester) || this.#endedLeases.has(requester),
        offeredTo: (requester) => this.#offeredTo.has(requester),
        assign: (from, signed, message) => this.#acceptor.take(from, signed, message),
        reveal: (from, campaign, leases) => this.#revealService.reveal(from, campaign, leases),
        trace: async (from, question) =>
          this.#traceService.answer(this.#leases.of(from, [question.lease])[0], question),
        settle: (from, settlement, document) => this.#settled(from, settlement, document),
        consentsOf: (from, leases) => [
          ...new Set(this.#leases.of(from, leases).map(({ consent }) => consent)),
        ],
        received: (from, consent, bytes) => this.#bandwidth.received(from, consent, bytes),
        pace: (from, consent, bytes, signal) => this.#bandwidth.takeForResponse(from, consent, bytes, signal),
        assertRevealable: (from, leases) => this.#revealService.assertRevealable(from, leases),
      }),
      ...[CAMPAIGN_TOPIC, CAMPAIGN_TOPIC_V2].map((topic) =>
        mesh.subscribe(topic, ({ body }) => this.#offerService.onAnnouncement(body)),
      ),
      mesh.onPeer((peer, state) => {
        if (state === 'disconnected') this.#offerService.forget(peer)
      }),
      timers.every(this.#init.heartbeatPeriod, () => this.#beat()),
      endings.onEnded((ended) => {
        this.#runner.kill(ended.tokens)
        this.#consentEndHandler.ended(ended)
        this.#images.close(ended.tokens)
        this.#pruneCheckpoints()
      }),
    )
    this.#acceptor.resumeSavedTasks()
  }

  async stop(): Promise<void> {
    for (const clean of this.#cleanup.splice(0)) clean()
    this.#abort.abort(new AskeeError('compute/stopped', 'the worker has stopped'))
    this.#runner.suspend()
    this.#throttle.setFrozen(false)
    this.#thawUntilStopped(() => true)
    this.#leaseData.clear(this.#abort.signal.reason)
    this.#outboxes.clear()
    this.#lastBeat = null
    this.#leases.clear()
    // A task may use CPU time and write files until its process has exited.
    await this.#running.settled()
    this.#images.close()
    await this.#images.settled()
    this.#saved.clear()
    await this.#storage.settled()
    this.#cpuTimeTracker.stop()
    this.#ledger?.close()
    this.#ledger = null
  }

  status(): WorkerStatus {
    return buildWorkerStatus(
      this.#leases.state,
      (lease) => this.#leaseData.get(lease),
      this.#cpuTimeTracker.sums(),
    )
  }

  progress(): Promise<RunningTaskProgress[]> {
    const supports = (requester: NodeId, feature: ProtocolFeature) =>
      this.#offerService.supports(requester, feature)
    const parts = { ...this.#components, bandwidth: this.#bandwidth, leaseData: this.#leaseData, supports }
    return estimateRunningTaskProgress(parts, this.#leases.all())
  }

  hasUncovered(requester: NodeId): boolean {
    return this.#offerService.hasUncovered(requester)
  }

  processorUse(): { used: number; allowed: number } {
    const onePercent = this.#init.processors / 100
    const { processors, limited } = this.#throttle
    return { used: processors / onePercent, allowed: Math.min(100, limited / onePercent) }
  }

  mayFetch(peer: NodeId, digest: Digest): boolean {
    return this.#leaseData.isOutputFor(peer, digest) || this.#swarm.consentOf(peer, digest) !== undefined
  }

  async paceServing(peer: NodeId, digest: Digest, bytes: number, signal?: AbortSignal): Promise<void> {
    const consent = this.#leaseData.consentOf(peer, digest) ?? this.#swarm.consentOf(peer, digest)
    if (consent === undefined) return
    const limit = { within: SERVING_WAIT_MS, ...(signal === undefined ? {} : { signal }) }
    await this.#bandwidth.take(consent, bytes, 'block', limit)
  }

  async use(consents: readonly string[]): Promise<ConsentResourceUsage> {
    const [token = ''] = consents
    return {
      ...this.#throttle.useOf(consents),
      bytesPerSecond: this.#bandwidth.bytesPerSecond(token),
      storageBytes: (await this.storageUse(token))?.used ?? 0,
    }
  }

  async storageUse(consent: string): Promise<ConsentStorageUsage | undefined> {
    return this.#storage.use(consent)
  }

  admit(work: AllowedWorkLevel): void {
    this.#admitted = work
    this.#throttle.setFrozen(work === 'frozen')
    this.#traceService.admit(work)
    const leases = selectLeasesToEnd(work, this.#leases.all())
    if (leases.length === 0) return
    this.#runner.suspend(new Set(leases))
    if (work === 'nothing') this.#thawUntilStopped(() => this.#admitted === 'nothing')
    this.#leases.step({
      type: 'consent-ended',
      now: this.#components.clock.now(),
      leases,
      code: WORKER_PAUSED_CODE,
    })
  }

  limit(percent: number): void {
    this.#throttle.limit(percent >= 100 ? Number.POSITIVE_INFINITY : (percent / 100) * this.#init.processors)
  }

  setSlots(slots: number): void {
    if (this.#leases.state.config.slots === slots) return
    this.#leases.setSlots(slots)
    this.#slots.resize(slots)
    this.#leases.step({ type: 'sweep', now: this.#components.clock.now() })
  }

  quiet(consents: readonly string[]): Promise<void> {
    return this.untilStopped(consents)
  }

  untilStopped(consents: readonly string[]): Promise<void> {
    return this.#running.settled(consents)
  }

  #runEffect(effect: WorkerEffect): void {
    switch (effect.type) {
      case 'start':
        this.#runner.begin(effect.lease)
        return
      case 'commit':
        this.#outboxes.commit(effect, this.#leaseData.get(effect.lease))
        return
      case 'report': {
        const { lease, campaign, requester, consent, code, until } = effect
        this.#endedLeases.add(lease, requester, code)
        this.#outboxes.of(campaign, requester, consent).push({ type: 'failure', lease, code, until })
        return
      }
      case 'forget': {
        const held = this.#leaseData.forget(effect.lease, effect.reason)
        this.#storage.withdraw(effect.lease)
        this.#traceService.forget(effect.lease)
        if (held === undefined) return
        this.#runner.ended({ campaign: held.signed.id, task: held.task }, held, effect.reason)
        this.#outboxes.cancel(held.signed.id, held.consent, effect.lease)
        return
      }
      default:
        // The caller that applied the event handles offers and answers.
        return
    }
  }

  #settled(from: NodeId, { campaign, settlements }: Settlement, document: Uint8Array): void {
    const now = this.#components.clock.now()
    const effects = this.#leases.step({ type: 'settled', now, from, campaign, settlements })
    const credited = effects.find((effect) => effect.type === 'credited')
    if (credited === undefined) return
    const { credit, requester } = credited
    this.#ledger?.take({ requester, campaign, received: now, document, credit })
  }

  #dropped(from: NodeId, leases: readonly LeaseId[]): void {
    if (leases.length > 0)
      this.#leases.step({ type: 'dropped', now: this.#components.clock.now(), from, leases })
  }

  /**
   * Repeatedly unfreezes the tasks that are being stopped. Otherwise user input would freeze them before they save a checkpoint.
   */
  #thawUntilStopped(isStopping: () => boolean): void {
    const { thaw, timers } = this.#components
    if (thaw === undefined) return
    thaw()
    void this.#running.settled().then(timers.every(THAW_PERIOD_MS, () => void (isStopping() && thaw())))
  }

  #pruneCheckpoints(): void {
    this.#saved.prune((consent) => this.#components.consents.hasEnded(consent))
  }

  /** Periodic maintenance: rechecks consents, expires leases, prunes state and sends heartbeats. */
  #beat(): void {
    const now = this.#components.clock.now()
    const late = this.#lastBeat === null ? 0 : now - this.#lastBeat - this.#init.heartbeatPeriod
    this.#lastBeat = now
    // The timer is whole periods late only if the machine slept, and early only if the clock was set back.
    const slept = Math.abs(late) > 2 * this.#init.heartbeatPeriod ? late : 0
    // Time spent frozen does not count against a lease either.
    const span = slept + (this.#admitted === 'frozen' ? this.#init.heartbeatPeriod : 0)
    if (span !== 0) this.#leases.step({ type: 'slept', now, span })
    this.#consentEndHandler.check(this.#leases.all())
    const leases = this.#leases.all().flatMap(({ id, isRenewable }) => {
      const signed = isRenewable ? undefined : this.#leaseData.get(id)?.signed
      return signed !== undefined && this.#exchange.acceptsProgress(signed) ? [id] : []
    })
    if (leases.length > 0) this.#leases.step({ type: 'renewable', now, leases })
    this.#leases.step({ type: 'sweep', now })
    this.#pruneCheckpoints()
    void this.#storage.trim().catch((error: unknown) => {
      this.#components.logger.warn(
        { error: errorText(error) },
        'data over the storage limit of a consent could not be removed',
      )
    })
    this.#heartbeats.beat(this.#leases.all(), this.#abort.signal)
    this.#bandwidth.prune()
    this.#outboxes.prune(new Set(this.#leases.all().map(({ campaign }) => campaign)))
  }
}
