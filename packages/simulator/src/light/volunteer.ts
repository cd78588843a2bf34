import type { ConsentState } from '@askee/consent'
import {
  allowsWork,
  type ConsentStep,
  getWorkRefusalCode,
  isGrantedOrSuspended,
  transitionConsent as stepConsent,
} from '@askee/consent/machine'
import type { Milliseconds, NodeId, Timestamp } from '@askee/core'
import { DAY } from '@askee/core/units'
import {
  type GovernorEvent,
  initialGovernorState,
  stepGovernorState as stepGovernor,
} from '@askee/idle/governor'
import type { FaultKind } from '../shared/fault-kinds.ts'
import {
  grantConsent,
  offlineDuration,
  onlineDuration,
  ownerActiveDuration,
  relativeActivityInTimeZone,
  timeUntilOwnerActive,
} from '../shared/owner-model.ts'
import {
  type Envelope,
  EVENT_KINDS,
  type EventKind,
  type Message,
  type NodeEnvironment,
  type NodeIndex,
  START_TIME,
} from '../shared/world.ts'
import { LongTaskRunner } from './long-task-runner.ts'
import { type RunningTask, SimulatedWorker, type WorkerHost } from './simulated-worker.ts'

/** Delay before a revocation is published. As in `packages/consent`, the work is killed first. */
const PUBLISH_DELAY: Milliseconds = 100
/** Time from the end of a consent until the volunteer grants a new one. */
const REGRANT_DELAY: Milliseconds = 1_800_000
/** Minimum time until a crashed machine is back. */
const REBOOT: Milliseconds = 5000
const USED = {
  code: 'rules/user-active',
  until: null,
  measured: 0,
  threshold: 3,
  action: 'freeze',
} as const
/** How long a task may outlast the expiry of its consent: one clock tick. */
const CLOCK_TICK: Milliseconds = 1
/** Connections are pinged at this interval, and closed if no answer arrives within `PING_TIMEOUT`, as in `packages/network`. */
const PING_EVERY: Milliseconds = 20_000
const PING_TIMEOUT: Milliseconds = 10_000
/** With long tasks: the log-normal spread of the machines' speeds. */
const SPEED_SPREAD = 0.3
/** With long tasks: the fraction of shutdowns that kill the running task before it is saved. */
const CRASHES = 0.25
const IDLE = initialGovernorState(null, START_TIME)

/** A scheduled change of a consent. */
type ConsentChange = 'ends' | 'asked' | 'revoked' | { readonly publish: readonly string[] }

export interface VolunteerInit extends Pick<WorkerHost, 'nodeIndex' | 'fault'> {
  readonly requester: NodeIndex
  readonly region: number
  /** UTC offset in hours; null for a machine without a daily cycle. */
  readonly zone: number | null
  /** How far the volunteer's clock is ahead. */
  readonly ahead: Milliseconds
}

/** A volunteer for one requester, with the real consent, governor and worker state machines. */
export class Volunteer implements WorkerHost {
  id: NodeId
  isOn = false
  readonly fault: FaultKind | null
  readonly nodeIndex: NodeIndex
  readonly region: number
  readonly longRunner: LongTaskRunner | null
  readonly #init: VolunteerInit
  readonly #world: NodeEnvironment
  #consent: ConsentState
  #grants = 0
  #names = 1
  #governor = IDLE
  /** The worker, which is created when the first work arrives. */
  #work: SimulatedWorker | null = null
  /** Incremented whenever the machine is switched on or off, to invalidate earlier timers. */
  #session = 0
  /** When the machine went to sleep with its work in memory; null while it is awake or shut down. */
  #asleepSince: Milliseconds | null = null
  #unsent: Envelope[] = []

  constructor(world: NodeEnvironment, init: VolunteerInit) {
    this.#world = world
    this.#init = init
    this.fault = init.fault
    this.nodeIndex = init.nodeIndex
    this.region = init.region
    this.id = `n${init.nodeIndex}` as NodeId
    this.#consent = this.#grant()
    const { longTasks, random, checker } = world
    this.longRunner = longTasks
      ? new LongTaskRunner(longTasks, checker.donatedTime, random.logNormal(1, SPEED_SPREAD))
      : null
  }

  /** All ids that this machine has had. */
  get names(): NodeId[] {
    return Array.from(
      { length: this.#names },
      (_, i) => `n${this.nodeIndex}${i > 0 ? `.${i}` : ''}` as NodeId,
    )
  }

  get admitted(): WorkerHost['admitted'] {
    return this.#governor.verdict.admitted
  }

  now(): Timestamp {
    return Math.floor(START_TIME + this.#world.now + this.#init.ahead)
  }

  openConsent(): { token: string; expires: Timestamp } | null {
    if (!allowsWork(this.#consent, this.now())) return null
    const { tokens, expires } = this.#consent.given
    return { token: tokens[0] as string, expires }
  }

  refusal(consent: string): string | null {
    const isCited = isGrantedOrSuspended(this.#consent) && this.#consent.given.tokens.includes(consent)
    return isCited ? getWorkRefusalCode(this.#consent, this.now()) : 'consent/revoked'
  }

  runs(running: 0 | 1): void {
    this.#govern({ type: 'Run', now: this.now(), running })
  }

  receive(envelope: Envelope): void {
    this.#work ??= new SimulatedWorker(this.#world, this, this.#init.requester)
    this.#work.receive(envelope)
    this.#check()
  }

  /** Handles a request that got no response. If the machine is off, the request may be resent once it is back. */
  returned(envelope: Envelope): void {
    const { message, since } = envelope
    if (!this.isOn) {
      if (message.type === 'revoked' || this.#asleepSince !== null) this.#unsent.push(envelope)
    } else if (message.type === 'hello' || message.type === 'revoked') this.#send(message, since)
    else if (message.type === 'commit' || message.type === 'failure') this.#work?.returned(message, since)
  }

  handleEvent(what: EventKind, detail: unknown): void {
    if (what === EVENT_KINDS.switched) {
      if (detail === this.#session) this.#switch()
    } else if (what === EVENT_KINDS.consent) this.#changeConsent(detail as ConsentChange)
    else if (what === EVENT_KINDS.renamed) this.#rename()
    else if (what === EVENT_KINDS.missed) {
      if (detail === this.#session) this.#send({ type: 'closed' })
    } else if (!this.isOn) return
    else if (what === EVENT_KINDS.computed) this.#work?.computed(detail as RunningTask)
    else if (what === EVENT_KINDS.beat) this.#work?.beat(detail as object)
    else if (what === EVENT_KINDS.crash) {
      if (this.#work?.isCurrent(detail as RunningTask) === true) this.#goDown('crash')
    } else if (what === EVENT_KINDS.person && detail === this.#session) this.#toggleOwnerActivity()
    this.#check()
  }

  #switchOn(): void {
    const { now, random } = this.#world
    this.isOn = true
    this.#session++
    if (this.fault === null) {
      this.#schedule(onlineDuration(random), EVENT_KINDS.switched)
      const untilToggle = this.admitted === 'frozen' ? ownerActiveDuration : timeUntilOwnerActive
      this.#schedule(untilToggle(random), EVENT_KINDS.person)
    }
    if (this.#asleepSince !== null) this.#work?.wake(now - this.#asleepSince)
    else if (this.longRunner !== null) {
      this.#work = new SimulatedWorker(this.#world, this, this.#init.requester)
      this.#work.resume(this.longRunner.resumableLeases())
    }
    this.#asleepSince = null
    this.#send({ type: 'hello' })
    for (const envelope of this.#unsent.splice(0)) this.returned(envelope)
  }

  /** Starts the volunteer. Whether its machine is on depends on the local hour, but a faulty one always is. */
  begin(): void {
    const { random } = this.#world
    const { zone } = this.#init
    const chance = zone === null ? 0.5 : 0.7 * relativeActivityInTimeZone(0, zone)
    if (this.fault !== null || random.happens(chance)) this.#switchOn()
    else this.#schedule(offlineDuration(random, 0, zone), EVENT_KINDS.switched)
  }

  /** Takes the machine offline. `sleep` keeps its work in memory; `stop` and `crash` lose it. */
  #goDown(how: 'sleep' | 'stop' | 'crash'): void {
    const { now, random } = this.#world
    this.isOn = false
    this.#session++
    if (how === 'sleep') {
      this.#work?.sleep()
      this.#asleepSince = now
      // A sleeping machine does not close its connections, so they time out.
      this.#schedule(random.unit() * PING_EVERY + PING_TIMEOUT, EVENT_KINDS.missed)
    } else {
      if (this.longRunner !== null)
        this.#work?.shutDown(how === 'crash' || random.happens(CRASHES) ? 'killed' : 'saved')
      this.#work = null
      this.#governor = IDLE
      this.#send({ type: 'closed' })
    }
    const away =
      how === 'crash' ? REBOOT + random.wait(REBOOT) : offlineDuration(random, now, this.#init.zone)
    this.#schedule(away, EVENT_KINDS.switched)
  }

  revoke(): void {
    if (!isGrantedOrSuspended(this.#consent)) return
    const { tokens } = this.#consent.given
    this.#applyConsentStep(stepConsent(this.#consent, { type: 'Revoke', now: this.now() }))
    this.#world.checker.revoked(tokens, this.#world.now)
    this.#schedule(PUBLISH_DELAY, EVENT_KINDS.consent, { publish: tokens })
    this.#check()
  }

  /** Discards the node's identity and work, and joins again with a new identity. */
  #rename(): void {
    this.id = `n${this.nodeIndex}.${this.#names++}` as NodeId
    this.#work = null
    this.#unsent = []
    this.longRunner?.erase()
    this.runs(0)
    if (this.isOn) this.#send({ type: 'hello' })
  }

  #switch(): void {
    if (!this.isOn) this.#switchOn()
    else this.#goDown(this.#world.random.below(2) === 0 ? 'sleep' : 'stop')
  }

  /** By default the event carries the counter `#session`, so it is ignored if the machine is switched on or off first. */
  #schedule(after: Milliseconds, what: EventKind, detail: number | ConsentChange = this.#session): void {
    this.#world.schedule(after, what, this.nodeIndex, detail)
  }

  #send(message: Message, since?: Milliseconds): void {
    this.#world.send(this.nodeIndex, this.#init.requester, message, since)
  }

  #grant(): ConsentState {
    const consent = grantConsent(this.#world.random, this.now(), `${this.id}/${this.#grants++}`)
    const left = isGrantedOrSuspended(consent) ? consent.given.expires - this.now() : 0
    if (left < DAY) this.#schedule(left, EVENT_KINDS.consent, 'ends')
    return consent
  }

  #changeConsent(change: ConsentChange): void {
    if (change === 'ends')
      this.#applyConsentStep(stepConsent(this.#consent, { type: 'Expire', now: this.now() }))
    else if (change === 'asked') {
      if (isGrantedOrSuspended(this.#consent)) return
      this.#consent = this.#grant()
      if (this.isOn) this.#send({ type: 'hello' })
    } else if (change === 'revoked') this.revoke()
    else this.#send({ type: 'revoked', tokens: change.publish })
  }

  #applyConsentStep({ state, effects }: ConsentStep): void {
    this.#consent = state
    for (const effect of effects) {
      if (effect.type !== 'kill') continue
      this.#work?.kill(effect.tokens, effect.code)
      this.longRunner?.erase()
      this.#schedule(REGRANT_DELAY, EVENT_KINDS.consent, 'asked')
    }
  }

  #govern(event: GovernorEvent): void {
    const { state, effects } = stepGovernor(this.#governor, event)
    this.#governor = state
    for (const effect of effects) if (effect.type === 'admit') this.#work?.admit(effect.work)
  }

  /** Switches the owner between using the machine and being away. */
  #toggleOwnerActivity(): void {
    const { random } = this.#world
    const isHere = this.admitted === 'frozen'
    this.#govern({ type: 'Report', now: this.now(), source: 'rules', reasons: isHere ? [] : [USED] })
    this.#schedule(isHere ? timeUntilOwnerActive(random) : ownerActiveDuration(random), EVENT_KINDS.person)
  }

  /** CON-1: checks that no task runs without a live consent. */
  #check(): void {
    if (this.#work?.isRunning === true && !allowsWork(this.#consent, this.now() - CLOCK_TICK))
      this.#world.checker.violated(`a task runs at ${this.id} under a consent that is ${this.#consent.phase}`)
  }
}
