import { computeResultCommitment, digestOfResultClaim } from '@askee/compute-protocol/result'
import {
  type CampaignId,
  type Digest,
  digestOf,
  fromHex,
  type LeaseId,
  type Milliseconds,
  type NodeId,
  type Timestamp,
  utf8,
} from '@askee/core'
import type { GovernorState } from '@askee/idle/governor'
import type { ReportedCheckpoint, RevealedResult } from '@askee/requester/machines'
import {
  heartbeatListOf,
  initialWorkerState,
  resolveWorkerInit,
  selectLeasesToEnd,
  stepWorker,
  WORKER_PAUSED_CODE,
  type WorkerEffect,
  type WorkerEvent,
  type WorkerLease,
  type WorkerState,
} from '@askee/worker/machines'
import type { FaultKind } from '../shared/fault-kinds.ts'
import {
  computesTasksDespiteFault,
  correctResultDigest,
  MEDIAN_TASK_DURATION,
  reportedResult,
  sharedWrongResultDigest,
  TASK_FUEL,
  taskDuration,
  taskTimeLimit,
} from '../shared/task-results.ts'
import {
  type Envelope,
  EVENT_KINDS,
  type Message,
  type NodeEnvironment,
  type NodeIndex,
} from '../shared/world.ts'
import type { LongTaskRunner } from './long-task-runner.ts'

type Admitted = GovernorState['verdict']['admitted']

/** How long after the start of a task a node with the fault `crasher` goes down. */
const CRASH_AFTER: Milliseconds = 40
const MODULE = digestOf(utf8('module'))
const WORKER = resolveWorkerInit({})

export interface RunningTask {
  readonly lease: LeaseId
  /** When the task finishes. Infinite while it is frozen. */
  ends: Milliseconds
  /** The remaining time while the task is frozen, otherwise 0. */
  left: Milliseconds
}

/** The interface through which a worker reaches its volunteer's consent and governor. */
export interface WorkerHost {
  readonly id: NodeId
  readonly nodeIndex: NodeIndex
  readonly fault: FaultKind | null
  /** The runner of long tasks; null unless they are simulated. */
  readonly longRunner: LongTaskRunner | null
  now(): Timestamp
  readonly admitted: Admitted
  /** The live consent, or null if there is none. */
  openConsent(): { readonly token: string; readonly expires: Timestamp } | null
  /** Returns the error code with which this consent refuses work, or null if it allows work. */
  refusal(consent: string): string | null
  /** Reports that a task started or stopped. */
  runs(running: 0 | 1): void
}

/** The real worker state machine on one machine. Tasks are not run: a made-up result appears after a realistic delay. */
export class SimulatedWorker {
  readonly #world: NodeEnvironment
  readonly #owner: WorkerHost
  readonly #requester: NodeIndex
  readonly #requesterId: NodeId
  #state: WorkerState = initialWorkerState(WORKER)
  #run: RunningTask | null = null
  readonly #results = new Map<LeaseId, { readonly output: Digest; readonly claim: Digest }>()
  /** Checkpoints that came with assignments. */
  readonly #offered = new Map<LeaseId, ReportedCheckpoint>()
  #answers = 0
  /** Identifies the next scheduled heartbeat; null if there is none. */
  #nextBeat: object | null = null

  constructor(world: NodeEnvironment, owner: WorkerHost, requester: NodeIndex) {
    this.#world = world
    this.#owner = owner
    this.#requester = requester
    this.#requesterId = `n${requester}` as NodeId
  }

  get isRunning(): boolean {
    return this.#run !== null
  }

  receive(envelope: Envelope): void {
    const { message } = envelope
    const [now, from] = [this.#owner.now(), this.#requesterId]
    if (message.type === 'campaign') this.#announced(message)
    else if (message.type === 'assign') this.#assigned(envelope, message)
    else if (message.type === 'fetch') this.#world.answer(envelope, { ...message, type: 'chunk' })
    else if (message.type === 'reveal') this.#reveal(envelope, message)
    else if (message.type === 'drop') this.#step({ type: 'dropped', now, from, leases: message.leases })
    else if (message.type === 'recall') this.#step({ type: 'recalled', now, from, leases: message.leases })
    else if (message.type === 'settle') {
      const { campaign, settlements } = message
      this.#step({ type: 'settled', now, from, campaign, settlements: [...settlements] })
      const leases = settlements.map(({ lease }) => lease)
      this.#world.answer(envelope, { type: 'settled', campaign, leases })
    }
  }

  /** Resends a commitment or failure report that did not arrive. */
  returned(message: Message & { type: 'commit' | 'failure' }, since: Milliseconds): void {
    if (message.type === 'failure' || this.#results.has(message.lease)) this.#send(message, since)
  }

  computed(run: RunningTask): void {
    // The task has ended, or a freeze has postponed its end.
    if (this.#run !== run || this.#world.now < run.ends) return
    const { lease } = run
    const { task, campaign } = this.#state.leases.get(lease) ?? {}
    if (task === undefined || campaign === undefined) return
    if (!this.#isComplete(run, campaign)) return
    const { fault, id } = this.#owner
    const conspires = fault === 'coalition' && this.#world.coalitionLies(campaign, task)
    const output = conspires
      ? sharedWrongResultDigest(task)
      : reportedResult(fault, id, task, this.#answers++)
    this.#world.checker.computes(campaign, 'done')
    const input = correctResultDigest(task)
    if (output !== input) this.#world.checker.lied(campaign, output, id)
    const claim = digestOfResultClaim({ module: MODULE, input, output, trap: null, fuel: TASK_FUEL })
    this.#results.set(lease, { output, claim })
    this.#stop()
    this.#step({ type: 'computed', now: this.#owner.now(), lease, outputBytes: 8, fuel: TASK_FUEL })
  }

  /** Resumes the leases that have a checkpoint, after a restart. */
  resume(leases: readonly WorkerLease[]): void {
    for (const { id: lease, campaign, consent, deadline, task } of leases) {
      const offered = [{ lease, task, expiresIn: taskTimeLimit(this.#world.longTasks) }]
      const refusals = this.#take({ type: 'assign', campaign, consent, deadline, leases: offered })
      if (refusals.length > 0) this.#owner.longRunner?.release(lease, 'refused')
    }
    this.#keepBeating()
  }

  shutDown(how: 'saved' | 'killed'): void {
    const run = this.#run
    if (run !== null) this.#owner.longRunner?.interrupt(run.left || run.ends - this.#world.now, how)
  }

  /** Whether the task is complete. A long task that has only reached a checkpoint reports it and continues. */
  #isComplete(run: RunningTask, campaign: CampaignId): boolean {
    const { longRunner, fault } = this.#owner
    if (longRunner === null || !computesTasksDespiteFault(fault)) {
      // Liars report the usual time too, which earns them a buffer.
      const reached = { index: MODULE, fuel: TASK_FUEL, cpuTime: MEDIAN_TASK_DURATION }
      if (this.#world.hasBuffers)
        this.#send({ type: 'progress', campaign, lease: run.lease, reached, isSaved: false })
      return true
    }
    const { report: reached, next } = longRunner.advance()
    const isSaved = next !== null && this.#world.longTasks?.checkpoints === 'on'
    this.#send({ type: 'progress', campaign, lease: run.lease, reached, isSaved })
    if (next === null) return true
    run.ends = this.#world.now + next
    this.#world.schedule(next, EVENT_KINDS.computed, this.#owner.nodeIndex, run)
    return false
  }

  /** Sends heartbeats and expires leases. */
  beat(beat: object): void {
    // Ignore a heartbeat that was scheduled before the machine slept.
    if (beat !== this.#nextBeat) return
    this.#nextBeat = null
    const now = this.#owner.now()
    const isFrozen = this.#owner.admitted === 'frozen'
    if (isFrozen) this.#step({ type: 'slept', now, span: this.#world.heartbeats.interval })
    this.#step({ type: 'sweep', now })
    if (this.#owner.fault !== 'silent') {
      const frozen = isFrozen ? this.#run?.lease : undefined
      this.#sendHeartbeats('heartbeat', (lease) => lease !== frozen)
      if (frozen !== undefined) this.#sendHeartbeats('frozen', (lease) => lease === frozen)
    }
    this.#keepBeating()
  }

  admit(work: Admitted): void {
    if (work === 'frozen') this.#freeze()
    else this.#thaw()
    const leases = selectLeasesToEnd(work, this.#state.leases.values())
    if (leases.length > 0) this.#endConsent(leases, WORKER_PAUSED_CODE)
  }

  /** Ends all leases that were accepted under these consent tokens, including leases whose task has finished. */
  kill(tokens: readonly string[], code: string): void {
    const ended = [...this.#state.leases.values()]
      .filter(({ consent }) => tokens.includes(consent))
      .map(({ id }) => id)
    if (ended.length > 0) this.#endConsent(ended, code)
  }

  sleep(): void {
    this.#freeze()
    this.#nextBeat = null
  }

  wake(span: Milliseconds): void {
    this.#step({ type: 'slept', now: this.#owner.now(), span })
    if (this.#owner.admitted !== 'frozen') this.#thaw()
    this.#keepBeating()
  }

  #keepBeating(): void {
    if (this.#nextBeat !== null || this.#state.leases.size === 0) return
    this.#nextBeat = {}
    this.#world.schedule(
      this.#world.heartbeats.interval,
      EVENT_KINDS.beat,
      this.#owner.nodeIndex,
      this.#nextBeat,
    )
  }

  #send(message: Message, since?: Milliseconds): void {
    this.#world.send(this.#owner.nodeIndex, this.#requester, message, since)
  }

  #step(event: WorkerEvent): readonly WorkerEffect[] {
    const { effects } = stepWorker(this.#state, event)
    for (const effect of effects) this.#execute(effect)
    return effects
  }

  #execute(effect: WorkerEffect): void {
    if (effect.type === 'start') this.#begin(effect.lease)
    else if (effect.type === 'commit') {
      const { lease, campaign } = effect
      const claim = this.#results.get(lease)?.claim
      if (claim === undefined) return
      const hash = computeResultCommitment(claim, fromHex(lease + lease), this.#owner.id, lease)
      this.#send({ type: 'commit', campaign, lease, hash })
    } else if (effect.type === 'report') {
      const { lease, campaign, code } = effect
      if (this.#owner.fault !== 'silent') this.#send({ type: 'failure', campaign, lease, code })
    } else if (effect.type === 'forget') {
      this.#results.delete(effect.lease)
      this.#offered.delete(effect.lease)
      const isRunning = this.#run?.lease === effect.lease
      if (isRunning) this.shutDown(effect.reason === WORKER_PAUSED_CODE ? 'saved' : 'killed')
      this.#owner.longRunner?.release(effect.lease, effect.reason)
      if (isRunning) this.#stop()
    }
  }

  #announced({ campaign, deadline }: Message & { type: 'campaign' }): void {
    if (this.#owner.admitted !== 'all') return
    const open = this.#owner.openConsent()
    const about = { campaign, requester: this.#requesterId, deadline, consent: open?.token ?? null } as const
    const effects = this.#step({ type: 'announced', now: this.#owner.now(), ...about, capable: 'capable' })
    if (open === null || effects.every(({ type }) => type !== 'offer')) return
    this.#send({ type: 'offer', campaign, consent: open.token, expires: open.expires })
  }

  #assigned(envelope: Envelope, message: Message & { type: 'assign' }): void {
    const { campaign } = message
    const refusals = this.#take(message)
    this.#world.answer(envelope, refusals.length === 0 ? null : { type: 'refusals', campaign, refusals })
    this.#keepBeating()
  }

  /** Accepts an assignment, and returns the leases that are refused. */
  #take(message: Message & { type: 'assign' }): (WorkerEffect & { type: 'answer' })['refused'] {
    const { campaign, consent, deadline, leases } = message
    const from = this.#requesterId
    for (const { lease, checkpoint } of leases) if (checkpoint) this.#offered.set(lease, checkpoint)
    const effects = this.#step({
      type: 'assigned',
      now: this.#owner.now(),
      from,
      campaign,
      requester: from,
      deadline,
      count: Number.MAX_SAFE_INTEGER,
      consent,
      refusal: this.#owner.admitted === 'all' ? this.#owner.refusal(consent) : WORKER_PAUSED_CODE,
      disk: { room: 1e9, each: 0 },
      module: MODULE,
      wallTime: taskTimeLimit(this.#world.longTasks),
      outputBytes: 64,
      leases: leases.map((lease) => ({ ...lease, inputBytes: 8 })),
    })
    if (this.#world.hasBuffers)
      this.#step({ type: 'buffered', now: this.#owner.now(), leases: leases.map(({ lease }) => lease) })
    return effects.find((effect) => effect.type === 'answer')?.refused ?? []
  }

  #begin(lease: LeaseId): void {
    const { now, random } = this.#world
    const { longRunner, fault } = this.#owner
    const takes =
      longRunner !== null && computesTasksDespiteFault(fault)
        ? longRunner.begin(this.#state.leases.get(lease) as WorkerLease, this.#offered.get(lease))
        : taskDuration(fault, random)
    const run: RunningTask = { lease, ends: now + takes, left: 0 }
    this.#run = run
    this.#step({ type: 'started', now: this.#owner.now(), lease })
    this.#owner.runs(1)
    const { campaign } = this.#state.leases.get(lease) ?? {}
    if (campaign !== undefined) this.#world.checker.computes(campaign, 'begun')
    if (fault === 'crasher' && random.below(2) === 0)
      this.#world.schedule(CRASH_AFTER, EVENT_KINDS.crash, this.#owner.nodeIndex, run)
    if (Number.isFinite(takes)) this.#world.schedule(takes, EVENT_KINDS.computed, this.#owner.nodeIndex, run)
  }

  isCurrent(run: RunningTask): boolean {
    return this.#run === run
  }

  #stop(): void {
    this.#run = null
    this.#owner.runs(0)
  }

  #endConsent(leases: readonly LeaseId[], code: string): void {
    this.#step({ type: 'consent-ended', now: this.#owner.now(), leases, code })
  }

  #reveal(envelope: Envelope, { campaign, leases }: Message & { type: 'reveal' }): void {
    const now = this.#owner.now()
    const effects = this.#step({ type: 'reveal-asked', now, from: this.#requesterId, campaign, leases })
    const asked = effects.find((effect) => effect.type === 'reveal')
    const reveals = (asked?.leases ?? []).flatMap((lease): RevealedResult[] => {
      const held = this.#results.get(lease)
      if (held === undefined) return []
      const vote = { output: held.output, trap: null, fuel: `${TASK_FUEL}` }
      return [{ lease, vote, claim: held.claim, nonce: lease + lease }]
    })
    const lost = (asked?.unknown ?? []).map((lease) => ({ lease, code: 'unknown-to-worker' }))
    // In the simulation, a signed document is represented by its signer's id.
    const document = this.#owner.id as string as Digest
    this.#step({ type: 'shown', now, leases: reveals.map(({ lease }) => lease), document })
    this.#world.answer(envelope, { type: 'receipts', campaign, reveals, lost })
  }

  #sendHeartbeats(type: 'heartbeat' | 'frozen', isMeant: (lease: LeaseId) => boolean): void {
    const beats: { type: typeof type; campaign: CampaignId; leases: LeaseId[]; waiting?: LeaseId[] }[] = []
    for (const lease of this.#state.leases.values()) {
      const { id, campaign } = lease
      if (!isMeant(id)) continue
      if (beats.at(-1)?.campaign !== campaign)
        beats.push(
          lease.isBuffered && type === 'heartbeat'
            ? { type, campaign, leases: [], waiting: [] }
            : { type, campaign, leases: [] },
        )
      beats.at(-1)?.leases.push(id)
      if (heartbeatListOf(this.#state, lease) === 'waiting') beats.at(-1)?.waiting?.push(id)
    }
    for (const beat of beats) this.#send(beat)
  }

  #freeze(): void {
    const run = this.#run
    if (run === null || run.ends === Number.POSITIVE_INFINITY) return
    run.left = run.ends - this.#world.now
    run.ends = Number.POSITIVE_INFINITY
  }

  #thaw(): void {
    const run = this.#run
    if (run === null || run.left === 0) return
    run.ends = this.#world.now + run.left
    this.#world.schedule(run.left, EVENT_KINDS.computed, this.#owner.nodeIndex, run)
    run.left = 0
  }
}
