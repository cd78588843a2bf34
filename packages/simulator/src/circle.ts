import type { Milliseconds } from '@askee/core'
import { Chance } from './chance.ts'
import type { FaultKind } from './faults.ts'
import type { EventLog } from './log.ts'
import type { LongTasksInit } from './long-tasks.ts'
import { drawRegion, type Network, REGIONS } from './network.ts'
import { isRestless } from './people.ts'
import { EventQueue } from './queue.ts'
import { Requester, type RequesterInit } from './requester.ts'
import { bytesOf } from './traffic.ts'
import { Volunteer } from './volunteer.ts'
import type { Watch } from './watch.ts'
import { HAPPENING, type Happening, type Letter, type Message, type Place, type World } from './world.ts'

/** How long a question may take. */
const TIMEOUT: Milliseconds = 5000
/** Until a node notices that another one is not there. */
const UNREACHABLE: Milliseconds = 1000
/** One clock in ten is off, by so much at most. */
const WRONG_CLOCK: Milliseconds = 120_000
/** Between two kills of a requester that is killed at all. */
const KILL_EVERY: Milliseconds = 900_000
/** Between two revocations of one person. */
const REVOKE_EVERY: Milliseconds = 144_000_000
/** The share of all people who revoke at once, and within which time. */
const MASS = 0.05
const AT_ONCE: Milliseconds = 10_000
/** Nobody waits for an answer to these: the next one of their kind says the same. */
const UNANSWERED: ReadonlySet<Message['type']> = new Set([
  'campaign',
  'closed',
  'heartbeat',
  'frozen',
  'offer',
  'progress',
])

export interface CircleInit extends Pick<RequesterInit, 'f' | 'assurance' | 'tasksEach' | 'journal'> {
  /** The number of its first volunteer; the others and the requester follow. */
  readonly first: Place
  /** How each volunteer misbehaves; null for honest ones. */
  readonly faults: readonly (FaultKind | null)[]
  readonly seed: number
  /** When things stop going wrong, and when many people revoke at once. */
  readonly heals: Milliseconds
  readonly revolt: Milliseconds
}

/** What all circles share. */
export interface Surroundings {
  readonly network: Network
  readonly watch: Watch
  readonly log: EventLog
  readonly longTasks?: LongTasksInit | undefined
}

/** A requester and those who agreed to help it. They have a queue of their own, so that what belongs together is in the processor's cache together. */
export class Circle implements World {
  now: Milliseconds = 0
  readonly chance: Chance
  readonly heals: Milliseconds
  readonly longTasks: LongTasksInit | undefined
  readonly volunteers: readonly Volunteer[]
  readonly requester: Requester
  readonly #first: Place
  readonly #surroundings: Surroundings
  readonly #queue = new EventQueue()

  constructor(surroundings: Surroundings, { first, faults, seed, heals, revolt, ...init }: CircleInit) {
    const chance = new Chance(seed)
    const { watch } = surroundings
    this.#surroundings = surroundings
    this.#first = first
    this.chance = chance
    this.heals = heals
    this.longTasks = surroundings.longTasks
    const requester = first + faults.length
    this.volunteers = faults.map((fault, i) => {
      const region = drawRegion(chance)
      const place = first + i
      const zone = isRestless(place) ? null : (REGIONS[region]?.zone ?? 0)
      const ahead = chance.below(10) > 0 ? 0 : (2 * chance.unit() - 1) * WRONG_CLOCK
      return new Volunteer(this, watch, { place, requester, region, zone, fault, ahead })
    })
    const volunteers = faults.map((_, i) => first + i)
    const region = drawRegion(chance)
    this.requester = new Requester(this, watch, { ...init, place: requester, region, volunteers })
    for (const node of [...this.volunteers, this.requester]) node.begin()
    for (const { place } of this.volunteers) {
      if (chance.happens(MASS))
        this.later(revolt + chance.unit() * AT_ONCE, HAPPENING.consent, place, 'revoked')
    }
    if (init.journal === 'kept') this.#killLater()
    this.#revokeLater()
  }

  /** Lets happen what is due by then. */
  run(until: Milliseconds): void {
    const { log } = this.#surroundings
    while (this.#queue.next(until)) {
      const { at, kind, subject, detail } = this.#queue
      this.now = at
      log.add(at, kind, subject, detail)
      this.#happen(kind as Happening, subject, detail)
    }
    this.now = until
  }

  later(after: Milliseconds, event: Happening, place: Place, detail?: unknown): void {
    this.#queue.add(this.now + after, event, place, detail)
  }

  send(from: Place, to: Place, message: Message, since = this.now): void {
    const bytes = bytesOf(message)
    // Each request has an answer; most say no more than that it arrived.
    if (bytes > 0) this.#surroundings.watch.tally.messages += 2
    this.#surroundings.watch.tally.bytes += bytes
    this.#post({ from, to, message, since })
  }

  answer(question: Letter, message: Message | null): void {
    const { from: to, to: from } = question
    if (message !== null) {
      this.#surroundings.watch.tally.bytes += bytesOf(message)
      this.#post({ from, to, message, since: this.now, question })
    } else if (this.#delay(from, to) === null) this.#fail(question, TIMEOUT)
  }

  #post(letter: Letter): void {
    const { from, to } = letter
    const delay = this.#delay(from, to)
    if (delay === null) this.#fail(letter, TIMEOUT)
    else {
      this.later(delay, HAPPENING.arrived, to, letter)
      if (this.#surroundings.network.isDoubled(this.now, this.chance))
        this.later(delay + this.chance.wait(delay), HAPPENING.arrived, to, letter)
    }
  }

  /** Whoever asked a question notices that there will be no answer. */
  #fail(letter: Letter, after: Milliseconds): void {
    const asked = letter.question ?? letter
    if (!UNANSWERED.has(asked.message.type)) this.later(after, HAPPENING.returned, asked.from, asked)
  }

  #delay(from: Place, to: Place): Milliseconds | null {
    const { network } = this.#surroundings
    return network.delay(this.#node(from).region, this.#node(to).region, this.now, this.chance)
  }

  #node(place: Place): Volunteer | Requester {
    return this.volunteers[place - this.#first] ?? this.requester
  }

  #happen(kind: Happening, place: Place, detail: unknown): void {
    const node = this.#node(place)
    if (kind === HAPPENING.kill) this.#kill()
    else if (kind === HAPPENING.revocation) this.#revoke()
    else if (kind === HAPPENING.returned) node.returned(detail as Letter)
    else if (kind !== HAPPENING.arrived) node.happened(kind, detail)
    else if (node.isOn) node.receive(detail as Letter)
    else this.#fail(detail as Letter, UNREACHABLE)
  }

  #killLater(): void {
    this.later(this.chance.wait(KILL_EVERY), HAPPENING.kill, this.requester.place)
  }

  #kill(): void {
    if (this.now >= this.heals) return
    this.requester.crash()
    this.#killLater()
  }

  #revokeLater(): void {
    const wait = this.chance.wait(REVOKE_EVERY / this.volunteers.length)
    this.later(wait, HAPPENING.revocation, this.requester.place)
  }

  #revoke(): void {
    if (this.now >= this.heals) return
    this.volunteers[this.chance.below(this.volunteers.length)]?.revoke()
    this.#revokeLater()
  }
}
