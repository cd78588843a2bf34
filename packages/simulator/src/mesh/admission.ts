import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { digestOf, type Milliseconds, type NodeId } from '@askee/core'
import { DAY } from '@askee/core/units'
import type { Requester } from '@askee/requester'
import { encodeTask, MODULE } from './program.ts'
import { PURPOSE, type SimulatedRequester } from './requester.ts'
import { SimulatedVolunteer } from './volunteer.ts'

/** The secret of the invitation that the scenario's volunteers hold. */
export const MEMBERS_SECRET = 'members'
export const SITE_SECRET = 'site'
const SITE = { id: 'site' as NodeId, label: 'site' }
const SECRETS = { unknown: [], guessed: ['guessed'], withdrawn: ['withdrawn'], removed: [MEMBERS_SECRET] }
const { assign, resumeAssign } = COMPUTE_PROTOCOL_IDS
const ASSIGNMENTS: readonly string[] = [assign, resumeAssign]

/** A machine that has granted a consent, but must get no work: never, or from `removedAt` on. */
export type Outsider = { readonly joinsAt: Milliseconds } & (
  | { readonly kind: 'unknown' | 'guessed' | 'withdrawn' }
  | { readonly kind: 'removed'; readonly removedAt: Milliseconds }
)

/** Whom a project admits. It admits all of the scenario's volunteers. */
export interface AdmissionPlan {
  readonly mode: 'anyone' | 'invited' | 'approved'
  /** The indexes of the volunteers that are the researcher's own. They include all hosts of the site, or none. */
  readonly own: readonly number[]
  readonly outsiders: readonly Outsider[]
}

/** A researcher who manages volunteers, and the invariants of admission. They rest on what the requester sends and serves. */
export class SimulatedAdmission {
  readonly outsiders: ReadonlyMap<SimulatedVolunteer, Outsider>
  readonly #requester: SimulatedRequester
  readonly #volunteers: readonly SimulatedVolunteer[]
  readonly #plan: AdmissionPlan
  readonly #neverAdmitted = new Set<NodeId>()
  readonly #removed = new Set<NodeId>()
  readonly #decided = new Set<string>()
  /** The inputs that could be fetched at the last poll without an assignment. Its event follows the lease a little later. */
  #unexplained = new Set<string>()
  #hasInvited = false

  constructor(requester: SimulatedRequester, volunteers: readonly SimulatedVolunteer[], plan: AdmissionPlan) {
    this.#requester = requester
    this.#volunteers = volunteers
    this.#plan = plan
    this.outsiders = new Map(
      plan.outsiders.map((outsider, index) => {
        const init = { slots: 1, secrets: SECRETS[outsider.kind] }
        const machine = new SimulatedVolunteer(requester, `${outsider.kind}${index}`, init)
        if (outsider.kind !== 'removed') this.#neverAdmitted.add(machine.identity.id)
        requester.world.time.after(outsider.joinsAt, () => machine.switchOn())
        return [machine, outsider]
      }),
    )
    requester.network.onMessage = (to, protocol, body) => this.#checkMessage(to, protocol, body)
  }

  poll(): void {
    const { agent, disk } = this.#requester
    if (agent?.state !== 'running') return
    agent.process.deliver(() => {
      if (agent.state !== 'running') return
      if (!disk.isFull) this.#manage(agent.service)
      this.#checkBlocks(agent.service)
    })
  }

  /** Makes each decision once, so that it must survive the agent's restarts. */
  #manage({ admission }: Requester): void {
    const { world } = this.#requester
    const { mode, own } = this.#plan
    if (!this.#hasInvited) {
      const limits = { until: world.time.now() + 365 * DAY, maxMachines: null, isOwn: false }
      for (const secret of [MEMBERS_SECRET, ...SECRETS.withdrawn])
        admission.addInvitation({ id: secret, secret, ...limits })
      const host = this.#volunteers.findIndex(({ init }) => init.knownBy === 'site')
      if (host >= 0)
        admission.addInvitation({
          ...limits,
          id: SITE.id,
          secret: SITE_SECRET,
          site: SITE,
          isOwn: own.includes(host),
        })
      admission.withdrawInvitation('withdrawn')
      this.#hasInvited = true
    }
    for (const machine of [...this.#volunteers, ...this.outsiders.keys()]) {
      const node = machine.identity.id
      if (this.#neverAdmitted.has(node) || this.#removed.has(node) || machine.init.knownBy === 'site')
        continue
      // A decision must move with the standing.
      const member = machine.init.knownBy ? machine.name : node
      const outsider = this.outsiders.get(machine)
      if (outsider?.kind === 'removed' && outsider.removedAt <= world.elapsed) {
        world.log('requester', `removes ${machine.name}`)
        admission.change(node, { decision: 'removed' })
        this.#removed.add(node)
      } else if (!this.#decided.has(member)) {
        const isOwn = own.includes(this.#volunteers.indexOf(machine))
        admission.change(node, { isOwn, decision: mode === 'approved' ? 'approved' : null })
        this.#decided.add(member)
      }
    }
  }

  /** @param to undefined for gossip, which any node can read */
  #checkMessage(to: NodeId | undefined, protocol: string, body: Uint8Array): void {
    const isUnknown = to === undefined ? this.#plan.mode !== 'anyone' : this.#neverAdmitted.has(to)
    if (isUnknown && Buffer.from(body).includes(PURPOSE))
      this.#violated(to, `can read the purpose of a private job in ${protocol}`)
    if (to !== undefined && ASSIGNMENTS.includes(protocol) && (isUnknown || this.#removed.has(to)))
      this.#violated(to, 'is sent a task, although it is not admitted')
  }

  #checkBlocks(service: Requester): void {
    const { jobs, volunteers, accounts, faults } = this.#requester
    const inputs = jobs.flatMap(({ tasks }) =>
      tasks.map((task) => [task.id, digestOf(encodeTask(task))] as const),
    )
    const blocks = [digestOf(MODULE), ...inputs.map(([, digest]) => digest)]
    for (const node of [...this.#neverAdmitted, ...this.#removed]) {
      if (blocks.some((digest) => service.mayFetch(node, digest)))
        this.#violated(node, 'can fetch data, although it is not admitted')
    }
    // A fault of the requester can delay or lose the event of an assignment.
    if (faults.count > 0 || faults.changedAt > 0) return
    const earlier = this.#unexplained
    this.#unexplained = new Set()
    for (const [node, { name }] of volunteers) {
      for (const [task, digest] of inputs) {
        if (!service.mayFetch(node, digest) || accounts.of(task).assignedTo.includes(name)) continue
        if (earlier.has(`${node}/${task}`))
          this.#violated(node, `can fetch the input of another's task ${task}`)
        this.#unexplained.add(`${node}/${task}`)
      }
    }
  }

  #violated(node: NodeId | undefined, what: string): void {
    const { world, volunteers } = this.#requester
    world.violated(`${node === undefined ? 'any computer' : volunteers.get(node)?.name} ${what}`)
  }
}
