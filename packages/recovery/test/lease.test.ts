import { chooseCaseCount } from '@askee/core/testing'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  isMajority,
  type LeaseObservation,
  type LeaseObservations,
  type LeaseTerms,
  nextElectionStep,
  renewedLeaseExpiry,
} from '../src/lease.ts'

const LEASE = 100

const END = 20 * LEASE

interface World {
  readonly seed: number
  readonly places: number
  readonly machines: number
  /** Probability that a message is lost. */
  readonly lost: number
  /** Probability that a write or a response is delayed by up to two lease periods. */
  readonly late: number
  /** How many times each machine is suspended. */
  readonly suspensions: number
  /** How many times each machine loses its connection to all targets. */
  readonly disconnections: number
  /** How many times each machine claims the lease prematurely. */
  readonly earlyClaims: number
}

/** A simulation of machines that compete for the lease over a network that delays and loses messages. */
class Simulation {
  readonly world: World
  readonly terms: LeaseTerms
  readonly words: string[]
  readonly machines: Machine[]
  now = 0
  readonly #events: { readonly at: number; readonly run: () => void }[] = []
  #state: number

  constructor(world: World) {
    this.world = world
    this.#state = world.seed
    this.terms = { places: world.places, lease: LEASE }
    this.words = Array.from({ length: world.places }, () => 'first')
    this.machines = Array.from({ length: world.machines }, (_, i) => new Machine(this, i))
  }

  chance(): number {
    this.#state = (Math.imul(this.#state, 1_664_525) + 1_013_904_223) >>> 0
    return this.#state / 2 ** 32
  }

  after(delay: number, run: () => void): void {
    this.#events.push({ at: this.now + delay, run })
  }

  /** Simulates a request: runs `act` at the target, then `answer` at the sender. Messages may be late or lost. */
  send<T>(late: number, act: () => T, answer: (value: T) => void): void {
    const delay = (): number => this.chance() * (this.chance() < late ? 2 * LEASE : 1)
    if (this.chance() < this.world.lost) return
    this.after(delay(), () => {
      const value = act()
      if (this.chance() >= this.world.lost) this.after(delay(), () => answer(value))
    })
  }

  /** The machines that currently believe that they are primary. */
  live(): Machine[] {
    return this.machines.filter((machine) => machine.isLive())
  }

  runUntil(end: number, look: () => void): void {
    for (;;) {
      const next = this.#events.reduce((a, b) => (b.at < a.at ? b : a), { at: end, run: () => {} })
      if (next.at >= end) return
      this.#events.splice(this.#events.indexOf(next), 1)
      this.now = next.at
      next.run()
      look()
    }
  }
}

class Machine {
  readonly #mess: Simulation
  readonly #name: number
  readonly #rate: number
  readonly #offset: number
  #until = Number.NEGATIVE_INFINITY
  #sights: LeaseObservations = new Map()
  #own = new Map<number, string>()
  #words = 0
  #wakes = 0
  #waiting: (() => void)[] = []
  #cutUntil = 0
  #isHasty = false
  isDead = false

  constructor(mess: Simulation, name: number) {
    this.#mess = mess
    this.#name = name
    this.#rate = 0.99 + 0.02 * mess.chance()
    this.#offset = 1e6 * (mess.chance() - 0.5)
    const often = (times: number, run: (span: number) => void): void => {
      for (let i = 0; i < times; i++) mess.after(mess.chance() * END, () => run(3 * LEASE * mess.chance()))
    }
    often(mess.world.suspensions, (span) => this.#sleep(span))
    often(mess.world.disconnections, (span) => {
      this.#cutUntil = mess.now + span
    })
    often(mess.world.earlyClaims, () => {
      this.#isHasty = true
    })
    mess.after(mess.chance() * 10, () => this.#turn())
  }

  clock = (): number => this.#offset + this.#rate * this.#mess.now

  isLive(): boolean {
    return !this.isDead && this.clock() < this.#until
  }

  /** Runs a callback at once, or when the machine wakes if it is suspended. */
  #awake(run: () => void): void {
    if (this.#mess.now >= this.#wakes) run()
    else this.#waiting.push(run)
  }

  #sleep(span: number): void {
    this.#wakes = Math.max(this.#wakes, this.#mess.now + span)
    this.#mess.after(span, () => {
      if (this.#mess.now >= this.#wakes) for (const run of this.#waiting.splice(0)) run()
    })
  }

  #send<T>(late: number, act: () => T, answer: (value: T) => void): void {
    if (this.#mess.now >= this.#cutUntil)
      this.#mess.send(late, act, (value) => this.#awake(() => answer(value)))
  }

  #turn(): void {
    if (this.isDead) return
    if (this.isLive()) {
      this.#renew()
      this.#mess.after(LEASE / 4, () => this.#awake(() => this.#turn()))
      return
    }
    if (this.#until !== Number.NEGATIVE_INFINITY) {
      // The lease has expired, so earlier observations are invalid.
      this.#until = Number.NEGATIVE_INFINITY
      this.#sights = new Map()
      this.#own = new Map()
    }
    this.#look()
  }

  #write(taken: (at: number, mark: string) => void): void {
    const mark = `${this.#name}.${this.#words++}`
    this.#mess.words.forEach((_, at) => {
      const act = (): void => {
        this.#mess.words[at] = mark
      }
      this.#send(this.#mess.world.late, act, () => taken(at, mark))
    })
  }

  #renew(): void {
    const sent = this.clock()
    let taken = 0
    this.#write(() => {
      taken++
      this.#until = renewedLeaseExpiry(this.#mess.terms, this.#until, { sent, taken, now: this.clock() })
    })
  }

  #look(): void {
    const began = this.clock()
    const found = new Map<number, LeaseObservation>()
    this.#mess.words.forEach((_, at) => {
      const read = (): string => this.#mess.words[at] as string
      this.#send(0, read, (mark) => found.set(at, { mark, since: this.clock() }))
    })
    this.#mess.after(LEASE / 20, () =>
      this.#awake(() => {
        const { observations, step } = nextElectionStep(
          this.#mess.terms,
          this.#sights,
          { began, found },
          this.#own,
        )
        this.#sights = observations
        if (step === 'live') this.#until = began + LEASE
        // A hasty machine claims too early, as after a restart. Safety must not depend on the wait before claiming.
        if (step === 'ask' || (step === 'wait' && this.#isHasty)) {
          this.#isHasty = false
          const own = new Map<number, string>()
          this.#own = own
          this.#write((at, mark) => own.set(at, mark))
        }
        this.#turn()
      }),
    )
  }
}

const worlds = fc.record({
  seed: fc.nat(),
  places: fc.constantFrom(1, 3),
  machines: fc.integer({ min: 2, max: 3 }),
  lost: fc.constantFrom(0, 0.005),
  late: fc.constantFrom(0, 0.1, 0.9),
  suspensions: fc.nat(4),
  disconnections: fc.nat(4),
  earlyClaims: fc.nat(20),
})

it('REC-1 never has two primaries at once, despite lost messages, delays and suspended machines', async () => {
  let changes = 0
  await fc.assert(
    fc.property(worlds, (world) => {
      const mess = new Simulation(world)
      let last: Machine | undefined
      mess.runUntil(END, () => {
        const live = mess.live()
        if (live.length > 1) throw new Error(`${live.length} machines are the node at ${mess.now}`)
        if (live[0] !== undefined && live[0] !== last) {
          last = live[0]
          changes++
        }
      })
    }),
    { numRuns: chooseCaseCount(250, 1000) },
  )
  // Make sure that the simulation had many failovers.
  expect(changes).toBeGreaterThan(chooseCaseCount(250, 1000))
})

const CALM = { lost: 0, late: 0, suspensions: 0, disconnections: 0, earlyClaims: 0 }
it('REC-1 lets a machine finish taking over as primary before a second machine claims the lease', () => {
  const terms = { places: 1, lease: LEASE }
  const word = (since: number) => new Map([[0, { mark: 'last', since }]])
  const own = new Map([[0, 'last']])
  // A machine polls every twentieth of a lease, and a target may take a quarter of a lease to respond.
  for (let began = 0; began < 1.36 * LEASE; began++) {
    expect(nextElectionStep(terms, word(0), { began, found: word(began) }, new Map()).step).not.toBe('ask')
  }
  expect(nextElectionStep(terms, word(0), { began: 1.05 * LEASE, found: word(0) }, own).step).toBe('live')
  expect(nextElectionStep(terms, word(0), { began: 1.5 * LEASE, found: word(0) }, new Map()).step).toBe('ask')
})

it('REC-1 fails over only when the primary is gone, and then within three lease periods', () => {
  for (const places of [1, 3]) {
    const mess = new Simulation({ seed: places, places, machines: 2, ...CALM })
    mess.runUntil(8 * LEASE, () => {})
    const [node] = mess.live()
    mess.runUntil(20 * LEASE, () => expect(mess.live()).toEqual([node]))
    if (node !== undefined) node.isDead = true
    mess.runUntil(23 * LEASE, () => {})
    expect(mess.live()).toHaveLength(1)
  }
  const terms = { places: 2, lease: LEASE }
  expect(isMajority(1, terms)).toBe(false)
  // An acknowledgment that arrives after expiry does not revive the lease.
  expect(renewedLeaseExpiry(terms, LEASE, { sent: 90, taken: 2, now: LEASE - 1 })).toBe(90 + LEASE)
  expect(renewedLeaseExpiry(terms, LEASE, { sent: 90, taken: 2, now: LEASE })).toBe(LEASE)
})
