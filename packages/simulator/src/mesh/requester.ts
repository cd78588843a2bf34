import { createTokenVerifier } from '@askee/consent'
import {
  type CampaignId,
  digestOf,
  errorText,
  type Fuel,
  getOrInsert,
  ListenerSet,
  type Milliseconds,
  type NodeId,
  type TaskId,
} from '@askee/core'
import { DAY, GIB, SECOND } from '@askee/core/units'
import {
  type CampaignEvent,
  type CampaignOverview,
  type CampaignSpec,
  createRequester,
  createTrustBasedRouter,
  createTrustComponents,
  createTrustObserver,
  type PersonalityClaim,
  type Requester,
} from '@askee/requester'
import { refereeCpusOf, resolveRequesterInit } from '@askee/requester/machines'
import { createMemoryTrustStore } from '@askee/trust'
import { WorkAccounts } from './accounts.ts'
import { type Cheater, Coalition } from './cheating.ts'
import { type Agent, type AgentParts, Computer } from './computer.ts'
import { SimulatedNetwork } from './network.ts'
import { encodeTask, MODULE, resultOf, type SimulatedTask } from './program.ts'
import type { SimulatedSandbox, SimulatedSandboxInit } from './sandbox.ts'
import type { World } from './world.ts'

export const PURPOSE = 'simulation'
const DEFAULTS = resolveRequesterInit({ journal: 'journal' })

export interface JobInit
  extends Pick<CampaignSpec, 'f' | 'assurance' | 'referee' | 'refereeBudget' | 'admission'> {
  readonly tasks: readonly SimulatedTask[]
  readonly timeLimit: Milliseconds
}

export interface Job extends JobInit {
  readonly submittedAt: Milliseconds
  /** Set once the researcher's command has recorded the campaign's id. */
  campaign?: CampaignId
  /** For how long the volunteers had done their part while the referee was busy, with this job or another. */
  refereeWait?: Milliseconds
  end?: JobEnd
}

export interface JobEnd {
  readonly at: Milliseconds
  readonly report: CampaignOverview
  /** The number of accepted results, and of the wrong ones among them. */
  readonly accepted: number
  readonly wrong: number
}

interface KnownVolunteer {
  readonly name: string
  readonly cheater: Cheater | undefined
  onAccused(node: NodeId): void
}

/** A researcher's computer: the product's requester and trust rules, and a command that submits jobs as `askee run` does. */
export class SimulatedRequester extends Computer<Requester> {
  declare readonly world: World
  readonly network: SimulatedNetwork
  /** Read when the agent starts. The computer has 2 GiB of memory for each CPU, and at least 8. */
  readonly hardware = { cpus: 4, speed: 1 }
  readonly jobs: Job[] = []
  readonly accounts: WorkAccounts
  /** The projects that share this one's volunteers, including itself. */
  readonly projects: SimulatedRequester[]
  readonly coalition: Coalition
  /** The machine behind each identity that has been used. */
  readonly volunteers: Map<NodeId, KnownVolunteer>
  readonly accused = new Set<NodeId>()
  readonly events = new ListenerSet<[CampaignEvent, SimulatedTask | undefined]>()
  /** The number of revocations, and the time until this node learned of each. */
  readonly revocations = { count: 0, delays: [] as Milliseconds[] }
  protected readonly role = 'requester'
  /** It outlives the agent's process, like the agent's database of trust. */
  readonly #trust: ReturnType<typeof createMemoryTrustStore>
  /** Each personality's latest claim, like the agent's record of its partners. */
  readonly #claims = new Map<NodeId, PersonalityClaim>()
  readonly #jobsByCampaign = new Map<string, Job>()
  readonly #revokedAt = new Map<string, Milliseconds>()

  /** @param first another project, whose volunteers also work for this one */
  constructor(
    world: World,
    maxConnections?: number,
    trust = createMemoryTrustStore(world.time),
    first?: SimulatedRequester,
  ) {
    const network = first?.network ?? new SimulatedNetwork(world, maxConnections)
    super(world, network, first ? 'second requester' : 'requester')
    this.network = network
    this.volunteers = first?.volunteers ?? new Map()
    this.accounts = first?.accounts ?? new WorkAccounts()
    this.projects = first?.projects ?? []
    this.projects.push(this)
    this.#trust = trust
    this.coalition = new Coalition((node) => this.#trust.trusted.has(node))
  }

  submit(init: JobInit): Job {
    const job = { ...init, submittedAt: this.world.elapsed }
    this.jobs.push(job)
    if (this.agent?.state === 'running') this.#send(this.agent, job)
    return job
  }

  /** Holds all campaigns, or cancels them. Like a researcher, it tries again until the agent has recorded the change. */
  interrupt(kind: 'hold' | 'cancel'): () => void {
    let isActive = true
    const held = new Set<CampaignId>()
    const change = ({ service }: Agent<Requester>, id: CampaignId): Promise<unknown> | undefined => {
      if (kind === 'cancel') return isActive ? service.cancel(id, 'no longer needed') : undefined
      if (isActive) held.add(id)
      if (!held.has(id)) return undefined
      const isHeld = isActive
      return service.schedule(id, { held: isHeld }).then(() => isHeld || held.delete(id))
    }
    this.world.time.every(this.world.tick, () => {
      const { agent } = this
      agent?.process.deliver(() => {
        for (const job of agent.state === 'running' ? this.jobs : [])
          if (job.campaign && !job.end) change(agent, job.campaign)?.catch(() => undefined)
      })
    })
    return this.fault(kind, () => {
      isActive = false
    })
  }

  taskOf(id: TaskId): SimulatedTask | undefined {
    const [campaign = '', index] = id.split('/')
    return this.#jobsByCampaign.get(campaign)?.tasks[Number(index)]
  }

  expectRevocation(tokens: readonly string[]): void {
    this.revocations.count++
    for (const token of tokens) this.#revokedAt.set(token, this.world.elapsed)
  }

  protected sandboxInit(): SimulatedSandboxInit {
    return {
      speed: this.hardware.speed,
      hasCheckpoints: true,
      onEnd: ({ task }, outcome) => {
        if (outcome.kind === 'completed') this.accounts.of(task.id).isRefereed = true
      },
    }
  }

  protected createService(parts: AgentParts, checkExecutor: SimulatedSandbox): Requester {
    const { clock, revocations, exchange } = parts
    const { tick } = this.world
    const scale = tick / SECOND
    const requester = createRequester(
      {
        ...parts,
        ...createTrustComponents(this.#trust),
        routes: createTrustBasedRouter(this.#trust),
        verifyToken: createTokenVerifier({ clock, revocations, statuses: exchange }),
        verifyPersonality: (announcement) => this.#readClaim(announcement),
        checkExecutor,
        ...(this.link.line && { results: this.disk.openBlocks('results') }),
      },
      {
        journal: DEFAULTS.journal,
        // A scenario without a plan of admission has no invitations.
        admission: 'anyone',
        refereeCpus: refereeCpusOf(this.hardware.cpus),
        refereeMemoryBytes: Math.max(4, this.hardware.cpus) * GIB,
        silence: scale * DEFAULTS.silence,
        sweepPeriod: scale === 1 ? DEFAULTS.sweepPeriod : tick,
        announceFirst: scale * DEFAULTS.announceFirst,
        announceLongest: Math.max(DEFAULTS.announceLongest, 20 * tick),
      },
    )
    requester.admission.setMoveHandler((from, to) => {
      this.world.log(this.name, `moves the membership of ${this.volunteers.get(to)?.name}`)
      this.#trust.move(from, to)
      return { tasks: 0, taskTime: 0 }
    })
    requester.onEvent(createTrustObserver(this.#trust, clock))
    requester.onEvent((event) => this.#onEvent(requester, event))
    revocations.onRevoked(({ tokens }) => {
      for (const { id } of tokens) {
        const since = this.#revokedAt.get(id)
        if (since !== undefined) this.revocations.delays.push(this.world.elapsed - since)
        this.#revokedAt.delete(id)
      }
    })
    return requester
  }

  protected onStarted(agent: Agent<Requester>): void {
    for (const job of this.jobs) {
      if (job.campaign === undefined) this.#send(agent, job)
      else this.#checkEnd(agent.service, job)
    }
  }

  /** Simulated announcements have no signature. */
  #readClaim(announcement: Uint8Array): [PersonalityClaim, PersonalityClaim | undefined] {
    const claim: PersonalityClaim = JSON.parse(Buffer.from(announcement).toString())
    const previous = this.#claims.get(claim.personality)
    this.#claims.set(claim.personality, claim)
    return [claim, previous]
  }

  /** Submits a job, and records its id a little later. Until then, a kill makes the researcher repeat the command. */
  #send(agent: Agent<Requester>, job: Job): void {
    const { service, process } = agent
    const { tasks, timeLimit, submittedAt: _, refereeWait: __, ...verification } = job
    const outputBytes = tasks.reduce((max, task) => Math.max(max, task.outputBytes ?? 0), 1024)
    const request = {
      ...verification,
      idempotencyKey: `job-${this.jobs.indexOf(job)}`,
      purpose: PURPOSE,
      kind: 'scientific-compute',
      module: MODULE,
      inputs: tasks.map(encodeTask),
      resources: { fuel: (2n ** 62n) as Fuel, memoryBytes: 2 * GIB, outputBytes, wallTime: timeLimit },
      limits: 'ceilings',
      deadline: 7 * DAY,
      deadlineFrom: 'progress',
      minReputation: 0,
    } as const
    const record = (campaign: CampaignId): void => {
      job.campaign = campaign
      if (agent.state === 'running') this.#checkEnd(service, job)
    }
    const onSubmitted = (campaign: CampaignId): void => {
      this.#jobsByCampaign.set(campaign, job)
      if (service.list().length > this.jobs.length) this.world.violated('a job was submitted twice')
      process.after(2 * this.world.tick, () => record(campaign))
    }
    const onRefused = (error: unknown): void => {
      if (agent.state !== 'running' || !process.isAlive) return
      if (!this.disk.isFull) this.world.violated(`a job was refused: ${errorText(error)}`)
      process.after(5 * this.world.tick, () => this.#send(agent, job))
    }
    process.deliver(() => agent.state === 'running' && service.submit(request).then(onSubmitted, onRefused))
  }

  #onEvent(requester: Requester, event: CampaignEvent): void {
    const node = 'node' in event ? event.node : event.type === 'accused' ? event.accusation.node : undefined
    const volunteer = node && this.volunteers.get(node)
    const task = 'task' in event ? this.taskOf(event.task) : undefined
    const details = [task && `task ${task.id}`, volunteer?.name, 'reason' in event && event.reason]
    this.world.log(this.name, [event.type, ...details.filter(Boolean)].join(' '))
    if (task !== undefined && node !== undefined) {
      const holders = getOrInsert(this.coalition.holders, task.id, () => new Set<NodeId>())
      if (event.type === 'lease-lost') holders.delete(node)
      else holders.add(node)
      if (event.type === 'assigned' && volunteer) this.accounts.of(task.id).assignedTo.push(volunteer.name)
    }
    if (event.type === 'accused' && !this.accused.has(event.accusation.node)) {
      this.accused.add(event.accusation.node)
      volunteer?.onAccused(event.accusation.node)
    }
    this.events.emit(event, task)
    const job = event.type === 'finished' && this.#jobsByCampaign.get(event.campaign)
    if (job) this.#checkEnd(requester, job)
  }

  #checkEnd(requester: Requester, job: Job): void {
    if (job.campaign === undefined || job.end !== undefined) return
    // If the requester stops meanwhile, its next start checks again.
    requester.overview(job.campaign).then(
      (report) => this.#recordEnd(job, report),
      () => undefined,
    )
  }

  #recordEnd(job: Job, report: CampaignOverview): void {
    if (report.state === 'running' || job.end !== undefined) return
    const results = report.tasks.flatMap(({ result, index }) =>
      result ? [result.output === digestOf(resultOf(job.tasks[index] as SimulatedTask).output)] : [],
    )
    const wrong = results.filter((isRight) => !isRight).length
    job.end = { at: this.world.elapsed, report, accepted: results.length, wrong }
  }
}
