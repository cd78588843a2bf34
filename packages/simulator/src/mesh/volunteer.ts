import { type ConsentRegistry, type ConsentTerms, createConsentInventory } from '@askee/consent'
import { INVITATION_LIFETIME_MS, INVITATION_LIMITS } from '@askee/consent/terms'
import { type Milliseconds, type NodeId, type Timestamp, utf8 } from '@askee/core'
import { DAY, GIB, MINUTE, SECOND } from '@askee/core/units'
import { type AllowedWorkLevel, createWorker, type Worker, type WorkerInit } from '@askee/worker'
import { type Cheat, Cheater, RENAMING_CHEATS } from './cheating.ts'
import { type Agent, type AgentParts, Computer } from './computer.ts'
import { FUEL_PER_MILLISECOND } from './program.ts'
import { PURPOSE, type SimulatedRequester } from './requester.ts'
import type { SimulatedSandbox, SimulatedSandboxInit } from './sandbox.ts'
import { VolunteerChecks, type VolunteerLimits } from './volunteer-checks.ts'

/** A renamer takes a new identity about this often, in ticks. */
const RENAME_TICKS = 60
/** Time from the exposure of a cheater until it returns with a new identity. */
const RETURN_DELAY: Milliseconds = MINUTE
/** By how much a consent may be dated ahead, and still be accepted at once. */
const TOLERATED_SKEW: Milliseconds = 5 * MINUTE
/** The minimum time until a crasher is back. */
const REBOOT: Milliseconds = 5 * SECOND
/** With a long tick, a task is saved once in this many ticks. */
const CHECKPOINT_TICKS = 5

export interface VolunteerInit extends VolunteerLimits {
  /** Relative to the median machine. Default 1. */
  readonly speed?: number
  /** Whether tasks can be saved. Default true. */
  readonly hasCheckpoints?: boolean
  readonly cheats?: readonly Cheat[]
  /** Whether the worker has the options of a browser tab. */
  readonly isTab?: boolean
  /** The secrets of the private invitations that it presents. Default: none. */
  readonly secrets?: readonly string[]
  /** What connects its identities: it is a host of the project's site, or its owner restores its personality. Default: nothing. */
  readonly knownBy?: 'site' | 'personality'
}

/** A volunteer's computer: the product's worker and consents, and what its owner can do to them. */
export class SimulatedVolunteer extends Computer<Worker> {
  readonly init: VolunteerInit
  readonly cheater: Cheater | undefined
  /** Undefined for a cheater. */
  readonly checks: VolunteerChecks | undefined
  protected readonly role = 'volunteer'
  readonly #requester: SimulatedRequester
  /** The owner's current pauses. The strictest applies. */
  readonly #pauses = new Set<{ readonly level: AllowedWorkLevel }>()
  #revocations = 0
  #hasComputed = false
  #installedAt: Timestamp = 0

  constructor(requester: SimulatedRequester, name: string, init: VolunteerInit) {
    super(requester.world, requester.network, name)
    const { cheats = [] } = init
    this.init = init
    this.cheater = cheats.length > 0 ? new Cheater(cheats, this.random, requester.coalition) : undefined
    this.checks =
      this.cheater === undefined
        ? new VolunteerChecks(this.world, this, init, (id) =>
            requester.projects.map((one) => one.taskOf(id)).find(Boolean),
          )
        : undefined
    this.#requester = requester
    if (this.cheater?.has('renamer')) this.#renameLater()
  }

  /** Pauses the worker, lets it finish its tasks, or freezes them as user input does. */
  pause(level: Exclude<AllowedWorkLevel, 'all'>): () => void {
    const pause = { level }
    this.#pauses.add(pause)
    this.#applyOwnerSettings()
    return this.fault(`paused (${level})`, () => {
      this.#pauses.delete(pause)
      this.#applyOwnerSettings()
    })
  }

  /** Revokes the consent. The returned function grants a new one. */
  revoke(): () => void {
    this.#revocations++
    this.#applyOwnerSettings()
    return this.fault('revoked', () => {
      this.#revocations--
      this.#applyOwnerSettings()
    })
  }

  /** Stops the agent, as at the end of a cluster's job, or loses its disk. The returned function starts it with a new identity. */
  replace(): () => void {
    const restart = this.init.knownBy === 'site' ? this.shutDown() : this.kill()
    return () => {
      this.#installedAt = this.world.time.now()
      this.reinstallAfter(restart)
    }
  }

  /** Whether a task has used CPU time since the last call. */
  hasComputedSincePoll(): boolean {
    const hasComputed = this.#hasComputed
    this.#hasComputed = false
    return hasComputed
  }

  /** Called when the requester accuses this machine's current identity. */
  onAccused(node: NodeId): void {
    if (!this.cheater?.has(...RENAMING_CHEATS)) return
    this.world.time.after(RETURN_DELAY, () => this.identity.id === node && this.reinstall())
  }

  protected sandboxInit(): SimulatedSandboxInit {
    const { cheater, checks } = this
    const { accounts } = this.#requester
    return {
      speed: this.init.speed ?? 1,
      hasCheckpoints: this.init.hasCheckpoints ?? true,
      onStart: (run) => {
        checks?.onStart(run)
        accounts.onStart(run, this.name)
        if (cheater?.has('crasher') && this.random.happens(0.5)) this.#crashSoon()
        return cheater?.tamperWith(run, this.identity.id)
      },
      onEnd: (run, outcome) => {
        checks?.onEnd(run, outcome)
        accounts.onEnd(run, outcome, this.name)
      },
      onCompute: (run, cpuTime) => {
        this.#hasComputed = true
        checks?.onCompute(run, cpuTime)
        accounts.onCompute(run, cpuTime)
        if (cheater === undefined) accounts.donated += cpuTime * (this.init.speed ?? 1)
      },
    }
  }

  protected createService(parts: AgentParts, executor: SimulatedSandbox): Worker {
    const { consents, database, mesh } = parts
    const { tick } = this.world
    const { slots, isTab, knownBy, secrets = [] } = this.init
    const claim = { personality: this.name, node: mesh.self, since: this.#installedAt }
    const options: WorkerInit = isTab ? { queue: 2 * slots, share: 1 } : {}
    const checkpointPeriod = Math.max(MINUTE, CHECKPOINT_TICKS * tick)
    this.#requester.volunteers.set(mesh.self, this)
    const worker = createWorker(
      {
        ...parts,
        mesh: this.cheater?.wrapMesh(mesh) ?? mesh,
        executor,
        endings: consents,
        uses: consents,
        holdings: createConsentInventory(database),
        hasLiveConsent: (peer) => consents.hasLiveConsent(peer),
        credentials: () => ({
          name: knownBy === 'site' ? this.name : null,
          secrets,
          certificate: null,
          personality: knownBy === 'personality' ? utf8(JSON.stringify(claim)) : null,
        }),
      },
      {
        journal: 'ledger',
        slots,
        processors: slots,
        memoryBytes: 12 * GIB,
        ...options,
        heartbeatPeriod: tick,
        retryDelay: Math.max(SECOND, tick / 20),
        checkpointPeriod,
        checkpointFuel:
          2n ** BigInt(Math.max(40, Math.ceil(Math.log2(checkpointPeriod * FUEL_PER_MILLISECOND)))),
        // Otherwise its own worker would give up the lease.
        ...(this.cheater && { leaseSlack: 90 * DAY }),
      },
    )
    worker.setSlots(slots, this.init.memoryBytes)
    // The agent's governor allows no work before it has read its rules.
    worker.admit('nothing')
    return worker
  }

  protected onStarted(): void {
    this.#applyOwnerSettings()
  }

  #applyOwnerSettings(): void {
    const { agent } = this
    if (agent?.state !== 'running') return
    agent.process.deliver(() => {
      if (agent.state !== 'running') return
      const levels = [...this.#pauses].map(({ level }) => level)
      const level = (['nothing', 'frozen', 'begun'] as const).find((one) => levels.includes(one)) ?? 'all'
      // The owner tries again when the disk has space. A consent that is dated ahead would not begin before that date.
      const mustWait = this.disk.isFull || (this.#revocations === 0 && this.#isClockFarAhead(agent))
      if (mustWait) agent.process.after(this.world.tick, () => this.#applyOwnerSettings())
      else this.#updateConsent(agent)
      const hasConsent = agent.consents.hasLiveConsent(this.#requester.identity.id)
      this.checks?.setAllowedWork(hasConsent ? level : 'unconsented')
      agent.service.admit(level)
    })
  }

  #isClockFarAhead({ process }: Agent<Worker>): boolean {
    return process.now() - this.world.time.now() > TOLERATED_SKEW
  }

  #updateConsent({ consents }: Agent<Worker>): void {
    for (const { identity } of this.#revocations === 0 ? this.#requester.projects : [])
      if (!consents.list().some(({ live, manifest }) => live && manifest.requester === identity.id))
        this.#grant(consents, identity.id)
    for (const { id, tokens } of this.#revocations === 0 ? [] : consents.list().filter(({ live }) => live)) {
      consents.revoke(id, 'the owner has changed their mind')
      this.#requester.expectRevocation(tokens)
    }
  }

  #grant(consents: ConsentRegistry, requester: NodeId): void {
    const { minReputation, maxDurationHours, ...resources } = INVITATION_LIMITS
    const terms: ConsentTerms = {
      permissions: {
        resources: { ...resources, cpuPercentMax: this.init.cpuPercent ?? 100 },
        tasks: { kinds: ['scientific-compute'], minReputation, maxDurationHours: 6 * maxDurationHours },
        monitoring: { userActivityYield: true, resourceMonitoring: true, auditLogging: true },
      },
      purposes: [PURPOSE],
      data: ['task', 'machine'],
      lifetime: INVITATION_LIFETIME_MS,
      maxRenewals: 0,
    }
    const { id } = consents.propose(requester, terms)
    consents.grant(id, consents.review(id, {}, 'contained').textDigest)
  }

  #crashSoon(): void {
    this.agent?.process.after(SECOND, () =>
      this.world.time.after(REBOOT + this.random.below(REBOOT), this.kill()),
    )
  }

  #renameLater(): void {
    this.world.time.after(Math.ceil((0.5 + this.random.unit()) * RENAME_TICKS * this.world.tick), () => {
      this.reinstall()
      this.#renameLater()
    })
  }
}
