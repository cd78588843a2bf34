import {
  DESIGN_STEPS,
  type DesignStepView,
  type SimulatedNodeView,
  type SimulationEventView,
} from '@askee/client'

type EventOf<Type> = SimulationEventView & { type: Type }

/** What travels along the links. Messages that arrive together are shown in this order, which is that of the protocol. */
const MESSAGE_KINDS = [
  'task',
  'commitment',
  'vote',
  'notice',
  'report',
  'fragment',
  'lookup',
  'found',
] as const
type MessageKind = (typeof MESSAGE_KINDS)[number]

export interface Vote {
  readonly state: 'assigned' | 'committed' | 'revealed' | 'accused'
  readonly answer?: string | undefined
}

export interface SimulatedTask {
  readonly campaign: string
  readonly state: 'open' | 'accepted' | 'undecidable'
  /** Whether the project's own run of the task refuted a vote. */
  readonly isRefereed?: boolean
  /** Votes by node ID. */
  readonly votes: Readonly<Record<string, Vote>>
}

/** What a frame is about. */
type Caption =
  | { readonly type: 'step'; readonly step: DesignStepView }
  | { readonly type: 'messages'; readonly kind: MessageKind; readonly links: readonly Link[] }
  | { readonly type: 'state'; readonly node: string; readonly state: string }
  | { readonly type: 'accused'; readonly node: string; readonly refereed?: boolean | undefined }
  | EventOf<'excluded' | 'ready'>
type Link = Readonly<{ from: string; to: string }>

/** The mesh at one moment. */
export interface Frame extends Pick<Extract<SimulationEventView, { type: 'mesh' }>, 'nodes' | 'fragment'> {
  /** The tasks of the vote table, by ID. */
  readonly tasks: ReadonlyMap<string, SimulatedTask>
  /** The index of the current step, or the number of steps once the mesh stays. */
  readonly chapter: number
  /** The node IDs of the proven liars. */
  readonly liars: readonly string[]
  readonly caption?: Caption
}

/** How many of the mesh's snapshots, about a second apart, may pass without a message before the waiting ones get their frames. */
const SNAPSHOTS_PER_BATCH = 3
/** The step before which a kind of message is withheld. Gossip is faster than the step that explains it. */
const FIRST_STEPS: Partial<Record<MessageKind, DesignStepView['name']>> = {
  notice: 'gossip',
  report: 'reputation',
}
const TASK_MESSAGES = { assigned: 'task', committed: 'commitment', revealed: 'vote' } as const
const MAX_KEPT_TASKS = 32
const NOTABLE_STATES = ['dead', 'frozen', 'in-use', 'paranoid', 'unused']

/** Turns a simulation's events into frames. It groups simultaneous messages by kind, and adds nothing. */
export class Story {
  readonly frames: Frame[] = []
  readonly steps: DesignStepView[] = []
  /** The newest state, which may be later than the last frame. */
  now: Frame = { nodes: [], tasks: new Map(), chapter: 0, liars: [] }
  /** Each node's number or letter. It outlasts the machine, whose votes stay in the table. */
  readonly labels = new Map<string, string>()
  /** The number of tasks in each campaign of the workload. */
  readonly campaigns = new Map<string, number>()
  report: Extract<SimulationEventView, { type: 'report' }>['report'] | undefined
  failure: string | undefined
  isReady = false
  #pending: SimulationEventView[] = []
  #snapshots = 0
  #latest: readonly SimulatedNodeView[] = []
  readonly #holders = new Set<string>()
  readonly #excluded = new Set<string>()

  add(event: SimulationEventView): void {
    if (event.type === 'workers') {
      for (const [i, node] of event.nodes.entries()) this.labels.set(node, `${i + 1}`)
    } else if (event.type === 'campaign') this.campaigns.set(event.campaign, event.tasks)
    else if (event.type === 'failed') this.failure = event.text
    else if (event.type === 'mesh') this.#addSnapshot(event)
    else if (event.type === 'report') {
      this.report = event.report
      this.flush()
    } else if (event.type === 'step') {
      this.flush()
      this.#push(event)
      this.steps.push(event.step)
      if (event.step.passed) this.now = { ...this.now, chapter: this.steps.length }
    } else if (event.type === 'ready') {
      this.isReady = true
      this.#pending = []
      this.#push(event)
    } else if (event.type === 'accused' && !this.now.liars.includes(event.node)) {
      this.flush()
      this.now = { ...this.now, liars: [...this.now.liars, event.node] }
      this.#applyToTask(event)
      this.#push({ type: 'accused', node: event.node, refereed: event.refereed })
    } else {
      this.#pending.push(event)
      this.#snapshots = 0
      if (event.type === 'excluded') this.flush()
    }
  }

  /** Gives the waiting events their frames. */
  flush(): void {
    const due = this.#pending.filter((one) => this.#isDue(one))
    this.#pending = this.#pending.filter((one) => !this.#isDue(one))
    this.#snapshots = 0
    const project = this.now.nodes.find(({ label }) => label === 'A')?.node ?? ''
    for (const kind of MESSAGE_KINDS) {
      const links = new Map<string, Link>()
      for (const event of due.filter((one) => kindOf(one) === kind)) {
        if ('task' in event) this.#applyToTask(event)
        const link = linkOf(event, project)
        if (this.#isShown(event, link, project)) links.set(link.from + link.to, link)
      }
      if (kind === 'fragment') for (const key of links.keys()) this.#holders.add(key)
      if (links.size > 0) this.#push({ type: 'messages', kind, links: [...links.values()] })
    }
    for (const event of due.filter((one) => kindOf(one) === undefined)) {
      if ('task' in event) this.#applyToTask(event)
      else if (event.type === 'excluded') {
        this.now = { ...this.now, nodes: this.#withZones(event) }
        this.#push(event)
      }
    }
  }

  /** The story follows the workload's tasks and the gossip of its project. A fragment is shown when it gets a holder. */
  #isShown(event: SimulationEventView, { from, to }: Link, project: string): boolean {
    if (event.type !== 'message') return 'campaign' in event && this.campaigns.has(event.campaign)
    if (event.kind in FIRST_STEPS) return from === project
    if (DESIGN_STEPS[this.now.chapter] !== 'fragments' && !this.isReady) return false
    return event.kind !== 'fragment' || !this.#holders.has(from + to)
  }

  #isDue(event: SimulationEventView): boolean {
    const kind = event.type === 'excluded' && event.cause === 'notice' ? 'notice' : kindOf(event)
    const first = kind && FIRST_STEPS[kind]
    return first === undefined || this.now.chapter >= DESIGN_STEPS.indexOf(first)
  }

  /** Returns the latest nodes. An exclusion appears only with the frame that explains it. */
  #withZones(exclusion?: { project: string; node: string }): SimulatedNodeView[] {
    if (exclusion) this.#excluded.add(exclusion.project + exclusion.node)
    return this.#latest.map((machine) => {
      const earlier = this.now.nodes.find(({ node }) => node === machine.node)?.zones ?? []
      const zones = machine.zones.flatMap((one) =>
        isExcluded(one.zone) && !this.#excluded.has(one.project + machine.node)
          ? earlier.filter(({ project }) => project === one.project)
          : [one],
      )
      return { ...machine, zones }
    })
  }

  #addSnapshot({ nodes, fragment }: Pick<Frame, 'nodes' | 'fragment'>): void {
    const changes = nodes.flatMap(({ role, label, node, state, isLying, zones }) => {
      const before = this.now.nodes.find((one) => one.role === role && one.label === label)
      // The first machines, and those that are replaced before the mesh stays, get no frames.
      if (this.now.chapter === 0 || (this.report !== undefined && !this.isReady)) return []
      if (before === undefined) return [{ node, state: role }]
      const isBarred = ({ zone }: { zone: string }): boolean => isExcluded(zone)
      if (state !== 'dead' && before.zones.some(isBarred) && zones.length > 0 && !zones.some(isBarred))
        return [{ node, state: 'released' }]
      // Its user was there already.
      if (before.state === 'frozen' && state === 'in-use') return []
      if (isLying && !before.isLying) return [{ node, state: 'lying' }]
      if (this.isReady && before.state === 'in-use' && !NOTABLE_STATES.includes(state))
        return [{ node, state: 'idle' }]
      return state !== before.state && NOTABLE_STATES.includes(state) ? [{ node, state }] : []
    })
    if (changes.length > 0 || ++this.#snapshots >= SNAPSHOTS_PER_BATCH) this.flush()
    this.#latest = nodes
    for (const { node, label, role } of nodes)
      this.labels.set(node, role === 'replacement' ? `${label}′` : label)
    this.now = { ...this.now, nodes: this.#withZones(), fragment }
    for (const change of changes) this.#push({ type: 'state', ...change })
  }

  #applyToTask(event: Extract<SimulationEventView, { task: string }>): void {
    const task = this.now.tasks.get(event.task) ?? { campaign: event.campaign, state: 'open', votes: {} }
    // A mesh that stays would otherwise grow without bound.
    const kept = [...this.now.tasks].slice(this.isReady ? -MAX_KEPT_TASKS : 0)
    this.now = { ...this.now, tasks: new Map(kept).set(event.task, updateTask(task, event)) }
  }

  #push(caption: Caption): void {
    this.frames.push({ ...this.now, caption })
  }
}

export function isExcluded(zone: string | undefined): boolean {
  return zone === 'quarantined' || zone === 'isolated'
}

function kindOf(event: SimulationEventView): MessageKind | undefined {
  return event.type === 'message' ? event.kind : TASK_MESSAGES[event.type as keyof typeof TASK_MESSAGES]
}

function linkOf(event: SimulationEventView, project: string): Link {
  if (event.type === 'message') return event
  const node = 'node' in event ? event.node : ''
  return event.type === 'assigned' ? { from: project, to: node } : { from: node, to: project }
}

const PROGRESS = ['assigned', 'committed', 'revealed', 'accused']

function updateTask(
  task: SimulatedTask,
  event: Extract<SimulationEventView, { task: string }>,
): SimulatedTask {
  if (!('node' in event)) return { ...task, state: event.type }
  const { [event.node]: vote, ...others } = task.votes
  if (event.type === 'lease-lost') return vote?.state === 'accused' ? task : { ...task, votes: others }
  // The project's events and the volunteer's arrive on different pipes.
  const state = vote && PROGRESS.indexOf(vote.state) > PROGRESS.indexOf(event.type) ? vote.state : event.type
  const answer = 'answer' in event ? event.answer : vote?.answer
  const isRefereed = 'refereed' in event && event.refereed
  return {
    ...task,
    ...(isRefereed && { isRefereed }),
    votes: { ...task.votes, [event.node]: { state, answer } },
  }
}
