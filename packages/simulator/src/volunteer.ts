import type { ConsentState } from '@askee/consent'
import { type ConsentStep, closedBecause, isGiven, isOpen, step as stepConsent } from '@askee/consent/machine'
import type { CampaignId, Digest, Milliseconds, NodeId, Timestamp } from '@askee/core'
import { type GovernorEvent, initialGovernor, step as stepGovernor } from '@askee/governor'
import type { FaultKind } from './faults.ts'
import { LongRunner } from './long-runner.ts'
import { absence, activity, agree, session, untilPerson, visit } from './people.ts'
import type { Watch } from './watch.ts'
import { type Owner, type Run, Workplace } from './workplace.ts'
import {
  BEGIN,
  HAPPENING,
  type Happening,
  type Letter,
  type Message,
  type Place,
  type World,
} from './world.ts'

/** As in `packages/consent`: the mesh is told when the work is dead. */
const TELL_AFTER: Milliseconds = 100
/** After the end of a consent its person is asked for another one. */
const ASKED_AGAIN: Milliseconds = 1_800_000
/** A machine that crashed is back after this, at least. */
const REBOOT: Milliseconds = 5000
const USED = {
  code: 'rules/user-active',
  until: null,
  measured: 0,
  threshold: 3,
  action: 'freeze',
} as const
/** What ends at a time ends in the same tick of the clock. */
const CLOCK_TICK: Milliseconds = 1
const DAY: Milliseconds = 86_400_000
/** As in `packages/network`: each connection is tried so often, and is dead without an answer. */
const PING_EVERY: Milliseconds = 20_000
const PING_TIMEOUT: Milliseconds = 10_000
/** Spread of the machines' speeds, and the share of shutdowns that are crashes. Both matter only to long tasks. */
const SPEED_SPREAD = 0.3
const CRASHES = 0.25
const IDLE = initialGovernor(null, BEGIN)

/** What becomes of a consent. */
type ConsentTurn = 'ends' | 'asked' | 'revoked' | { readonly told: readonly string[] }

export interface VolunteerInit {
  readonly place: Place
  readonly requester: Place
  readonly region: number
  /** Hours ahead of UTC; null for a machine without days and nights. */
  readonly zone: number | null
  readonly fault: FaultKind | null
  /** What its clock is ahead. */
  readonly ahead: Milliseconds
}

/** A person who agreed to help one requester, and their machine: the product's consent, governor and worker. */
export class Volunteer implements Owner {
  readonly id: NodeId
  readonly longRunner: LongRunner | null
  readonly #init: VolunteerInit
  readonly #world: World
  readonly #watch: Watch
  #consent: ConsentState
  #grants = 0
  #governor = IDLE
  /** Null until there is work. */
  #work: Workplace | null = null
  #isOn = false
  /** Counts each time that it is switched on or off. */
  #session = 0
  /** When it fell asleep with its work in memory; null while it is awake, and when it was shut down. */
  #asleepSince: Milliseconds | null = null
  #unsent: Letter[] = []

  constructor(world: World, watch: Watch, init: VolunteerInit) {
    this.#world = world
    this.#watch = watch
    this.#init = init
    this.id = `n${init.place}` as NodeId
    this.#consent = this.#agreed()
    const { longTasks, chance } = world
    this.longRunner = longTasks
      ? new LongRunner(longTasks, watch.donatedTime, chance.around(1, SPEED_SPREAD))
      : null
  }

  get fault(): FaultKind | null {
    return this.#init.fault
  }

  get place(): Place {
    return this.#init.place
  }

  get region(): number {
    return this.#init.region
  }

  get isOn(): boolean {
    return this.#isOn
  }

  get admitted(): Owner['admitted'] {
    return this.#governor.verdict.admitted
  }

  now(): Timestamp {
    return Math.floor(BEGIN + this.#world.now + this.#init.ahead)
  }

  openConsent(): { token: string; expires: Timestamp } | null {
    if (!isOpen(this.#consent, this.now())) return null
    const { tokens, expires } = this.#consent.given
    return { token: tokens[0] as string, expires }
  }

  refusal(consent: string): string | null {
    const isCited = isGiven(this.#consent) && this.#consent.given.tokens.includes(consent)
    return isCited ? closedBecause(this.#consent, this.now()) : 'consent/revoked'
  }

  runs(running: 0 | 1): void {
    this.#govern({ type: 'Run', now: this.now(), running })
  }

  computes(campaign: CampaignId, what: 'begun' | 'done'): void {
    this.#watch.computes(campaign, what)
  }

  lied(campaign: CampaignId, answer: Digest): void {
    this.#watch.lied(campaign, answer, this.id)
  }

  receive(letter: Letter): void {
    this.#work ??= new Workplace(this.#world, this, this.#init.place, this.#init.requester)
    this.#work.receive(letter)
    this.#check()
  }

  /** A request of its own got no answer. What a machine has to say when it is off it says when it is on again. */
  returned(letter: Letter): void {
    const { message, since } = letter
    if (!this.#isOn) {
      if (message.type === 'revoked' || this.#asleepSince !== null) this.#unsent.push(letter)
    } else if (message.type === 'hello' || message.type === 'revoked') this.#tell(message, since)
    else if (message.type === 'commit' || message.type === 'failure') this.#work?.returned(message, since)
  }

  happened(what: Happening, detail: unknown): void {
    if (what === HAPPENING.switched) {
      if (detail === this.#session) this.#switch()
    } else if (what === HAPPENING.consent) this.#consentTurns(detail as ConsentTurn)
    else if (what === HAPPENING.missed) {
      if (detail === this.#session) this.#tell({ type: 'closed' })
    } else if (!this.#isOn) return
    else if (what === HAPPENING.computed) this.#work?.computed(detail as Run)
    else if (what === HAPPENING.beat) this.#work?.beat(detail as object)
    else if (what === HAPPENING.crash) {
      if (this.#work?.isCurrent(detail as Run) === true) this.#goDown('crash')
    } else if (what === HAPPENING.person && detail === this.#session) this.#personTurns()
    this.#check()
  }

  #switchOn(): void {
    const { now, chance } = this.#world
    this.#isOn = true
    this.#session++
    this.#later(session(chance), HAPPENING.switched)
    this.#later(this.admitted === 'frozen' ? visit(chance) : untilPerson(chance), HAPPENING.person)
    if (this.#asleepSince !== null) this.#work?.wake(now - this.#asleepSince)
    else if (this.longRunner !== null) {
      this.#work = new Workplace(this.#world, this, this.#init.place, this.#init.requester)
      this.#work.resume(this.longRunner.held())
    }
    this.#asleepSince = null
    this.#tell({ type: 'hello' })
    for (const letter of this.#unsent.splice(0)) this.returned(letter)
  }

  /** Whether its machine is on when the run begins depends on the hour. */
  begin(): void {
    const { chance } = this.#world
    const { zone } = this.#init
    if (chance.happens(zone === null ? 0.5 : 0.7 * activity(0, zone))) this.#switchOn()
    else this.#later(absence(chance, 0, zone), HAPPENING.switched)
  }

  /** @param how whether its work stays in memory, or is lost */
  #goDown(how: 'sleep' | 'stop' | 'crash'): void {
    const { now, chance } = this.#world
    this.#isOn = false
    this.#session++
    if (how === 'sleep') {
      this.#work?.sleep()
      this.#asleepSince = now
      // Nobody says goodbye who falls asleep.
      this.#later(chance.unit() * PING_EVERY + PING_TIMEOUT, HAPPENING.missed)
    } else {
      if (this.longRunner !== null)
        this.#work?.shutDown(how === 'crash' || chance.happens(CRASHES) ? 'killed' : 'saved')
      this.#work = null
      this.#governor = IDLE
      this.#tell({ type: 'closed' })
    }
    const away = how === 'crash' ? REBOOT + chance.wait(REBOOT) : absence(chance, now, this.#init.zone)
    this.#later(away, HAPPENING.switched)
  }

  /** The person withdraws the consent. */
  revoke(): void {
    if (!isGiven(this.#consent)) return
    const { tokens } = this.#consent.given
    this.#enact(stepConsent(this.#consent, { type: 'Revoke', now: this.now() }))
    this.#watch.revoked(tokens, this.#world.now)
    this.#world.later(TELL_AFTER, HAPPENING.consent, this.#init.place, { told: tokens })
    this.#check()
  }

  #switch(): void {
    if (!this.#isOn) this.#switchOn()
    else this.#goDown(this.#world.chance.below(2) === 0 ? 'sleep' : 'stop')
  }

  #later(after: Milliseconds, what: Happening): void {
    this.#world.later(after, what, this.#init.place, this.#session)
  }

  #tell(message: Message, since?: Milliseconds): void {
    this.#world.send(this.#init.place, this.#init.requester, message, since)
  }

  #agreed(): ConsentState {
    const { chance } = this.#world
    const consent = agree(chance, this.now(), `${this.id}/${this.#grants++}`)
    const left = isGiven(consent) ? consent.given.expires - this.now() : 0
    if (left < DAY) this.#world.later(left, HAPPENING.consent, this.#init.place, 'ends')
    return consent
  }

  #consentTurns(turn: ConsentTurn): void {
    if (turn === 'ends') this.#enact(stepConsent(this.#consent, { type: 'Expire', now: this.now() }))
    else if (turn === 'asked') {
      if (isGiven(this.#consent)) return
      this.#consent = this.#agreed()
      if (this.#isOn) this.#tell({ type: 'hello' })
    } else if (turn === 'revoked') this.revoke()
    else this.#tell({ type: 'revoked', tokens: turn.told })
  }

  #enact({ state, effects }: ConsentStep): void {
    this.#consent = state
    for (const effect of effects) {
      if (effect.type !== 'kill') continue
      this.#work?.kill(effect.tokens, effect.code)
      this.longRunner?.erase()
      this.#world.later(ASKED_AGAIN, HAPPENING.consent, this.#init.place, 'asked')
    }
  }

  #govern(event: GovernorEvent): void {
    const { state, effects } = stepGovernor(this.#governor, event)
    this.#governor = state
    for (const effect of effects) if (effect.type === 'admit') this.#work?.admit(effect.work)
  }

  /** Who uses the machine, or has left it. */
  #personTurns(): void {
    const { chance } = this.#world
    const isHere = this.admitted === 'frozen'
    this.#govern({ type: 'Report', now: this.now(), source: 'rules', reasons: isHere ? [] : [USED] })
    this.#later(isHere ? untilPerson(chance) : visit(chance), HAPPENING.person)
  }

  /** CON-1: whatever happened, no task runs without a live consent. */
  #check(): void {
    if (this.#work?.isRunning === true && !isOpen(this.#consent, this.now() - CLOCK_TICK))
      this.#watch.violated(`a task runs at ${this.id} under a consent that is ${this.#consent.phase}`)
  }
}
