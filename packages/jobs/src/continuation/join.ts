/** Adds a group of calls to a run's job, which it chooses first if necessary. */
import type { RunJoin, RunJoinView, RunNotice } from '@askee/client'
import { systemClock } from '@askee/core'
import {
  type EarlierJob,
  findMatches,
  fits,
  isSameProcess,
  isStale,
  type Journal,
  listDroppedSlots,
  listUsedSlots,
  loadJobs,
  loadParts,
  type RunCalls,
  rankJobs,
  seriesOf,
} from './earlier-job.ts'
import { notices } from './notices.ts'
import { ignoreEnded, move, type Part, positionOf, type Slot } from './part.ts'
import { describeReuse, selectSlots } from './reuse.ts'

/** The digests of a run's work, and of its tasks' limits. A later run with other limits has the same work. */
export interface Digests {
  readonly work: string
  readonly limits: string
}

/** One request to join. It reads all that it needs before it changes anything. */
export class Join {
  /** Whether {@link perform} has changed the positions in the run's job. */
  hasMoved = false
  readonly #journal: Journal
  readonly #request: RunJoin
  readonly #digests: Digests
  readonly #calls: RunCalls
  /** The keys of the calls that need a result now. The run has had its other calls before. */
  readonly #group: ReadonlySet<string>
  readonly #notices: RunNotice[] = []
  /** The run's job, and the series that it belongs to. */
  #id: string | undefined
  #series: string | undefined
  #seed: string

  constructor(journal: Journal, request: RunJoin, digests: Digests) {
    const { calls, earlier = [], isComplete } = request
    this.#journal = journal
    this.#request = request
    this.#digests = digests
    this.#calls = { positions: new Map([...earlier, ...calls]), isComplete }
    this.#group = new Set(calls.map(([key]) => key))
    this.#series = request.view.series
    this.#seed = request.seed
  }

  async perform(): Promise<RunJoinView> {
    const { run, script, runtime, resume, view, earlier, absentScripts, scriptSeed } = this.#request
    const { index } = this.#journal
    const keys = resume ? [...this.#calls.positions.keys()] : []
    const matches = await findMatches(index, this.#digests.work, run, keys)
    const found = await loadJobs(this.#journal, matches, view.job, earlier !== undefined)
    const present = found.find(({ id }) => id === view.job)
    // Each call in a script has a job of its own, and so has a notebook's cell that is repeated.
    const unused = found.filter(
      (job) => job !== present && (job.labels.run === run || !isSameProcess(job.labels.run, run)),
    )
    const current = unused.filter(({ parts }) => parts[0]?.description.runtime === runtime)
    const scripts = new Set(
      current.map(({ labels }) => labels.script ?? script).filter((one) => one !== script),
    )
    if (scripts.size > 0 && absentScripts === undefined) return { type: 'scripts', paths: [...scripts] }
    // A script that no longer exists was moved. Otherwise this one is a copy.
    const isOfScript = ({ labels }: EarlierJob): boolean =>
      !scripts.has(labels.script ?? '') || absentScripts?.includes(labels.script ?? '') === true
    const hasScriptSeed = ({ description }: Part): boolean => description.scriptSeed === scriptSeed
    const hasOtherSeeds = ({ parts }: EarlierJob): number => Number(!parts.some(hasScriptSeed))
    const candidates = current.filter(isOfScript).sort((a, b) => hasOtherSeeds(a) - hasOtherSeeds(b))
    const others = rankJobs(candidates, this.#calls)

    let own = present
    if (earlier !== undefined) own = await this.#choose(present, others)
    else if (present === undefined || !this.#isInPlace(present)) return { type: 'earlier-calls' }
    if (present === undefined && others.length === 0) {
      const [original] = scripts
      if (original !== undefined) this.#notices.push(notices.hasOtherScript(original))
      else if (unused.length > 0) this.#notices.push(notices.hasOtherRuntime())
    }
    // Once the run has a job, its calls are under way with its present seed.
    // A call that takes another's position would get that one's numbers again.
    if (view.job === undefined && own !== undefined && this.#isInPlace(own))
      this.#seed = own.parts.findLast(hasScriptSeed)?.description.seed ?? this.#seed
    const left = own === present ? undefined : present
    const joined = await this.#place(
      own,
      left,
      others.filter((job) => job !== own && !isStale(job)),
    )
    if (own !== undefined && own !== present && this.#group.size > 0) {
      const { isComplete } = this.#calls
      this.#notices.unshift(notices.continuing(own.id, joined.ownCount, this.#group.size, isComplete))
    }
    if (this.#id !== undefined && (this.#id !== view.job || !isSameProcess(own?.labels.run, run)))
      await this.#label(own?.first ?? this.#id)
    const used = earlier === undefined || own === undefined ? [] : listUsedSlots(own)
    const length = used.reduce((most, slot) => Math.max(most, (positionOf(slot) ?? 0) + 1), 0)
    return {
      type: 'joined',
      view: {
        ...(this.#id !== undefined && { job: this.#id }),
        ...(this.#series !== undefined && { series: this.#series }),
        length: earlier === undefined ? view.length : length,
      },
      seed: this.#seed,
      seen: index.lastSequence(),
      hasEarlier: matches.length > 0,
      reused: joined.reused,
      notices: this.#notices,
    }
  }

  /** Whether each call is where the job has it already, or beyond the job's end. */
  #isInPlace(job: EarlierJob): boolean {
    const inJob = new Map(listUsedSlots(job).map((slot) => [slot.key, positionOf(slot)]))
    return this.#request.calls.every(([key, position]) =>
      inJob.has(key) ? inJob.get(key) === position : position >= this.#request.view.length,
    )
  }

  /** Returns the job that the run continues, or undefined for a new one. */
  async #choose(present: EarlierJob | undefined, others: EarlierJob[]): Promise<EarlierJob | undefined> {
    if (present !== undefined) {
      if (await fits(present, this.#calls)) return present
      this.#notices.push(notices.left(present.id))
    }
    const stale = others.findIndex(isStale)
    // A job that ranks below a stale one has even older dates.
    for (const job of stale === -1 ? others : others.slice(0, stale)) {
      if (!(await fits(job, this.#calls))) continue
      this.#series = seriesOf(job)
      return job
    }
    const nearest = present ?? others[0]
    if (nearest === undefined) return undefined
    this.#series = seriesOf(nearest)
    if (present === undefined)
      this.#notices.push(stale === 0 ? notices.isStale() : notices.hasOtherItems(nearest.id))
    return undefined
  }

  /**
   * Gives the run's calls their positions in its job, and returns where the group's results are.
   * @param left the job that the run had until now
   */
  async #place(own: EarlierJob | undefined, left: EarlierJob | undefined, others: readonly EarlierJob[]) {
    const { positions } = this.#calls
    const ownParts = own?.parts.toReversed() ?? []
    const leftParts = new Set(left?.parts)
    const running = await this.#keepRunning(ownParts)
    const { slots, declined } = await selectSlots(
      {
        own: ownParts,
        others: [...(left ? [left] : []), ...others].flatMap(({ parts }) => parts.toReversed()),
        mayFinish: (part) => running.has(part),
        wasReceived: ({ part, key }) => leftParts.has(part) && !this.#group.has(key),
      },
      positions,
    )
    this.#id = own?.id
    if (own !== undefined) await this.#vacate(own, slots)

    const reused = []
    const lenders = new Set<string>()
    let [ownCount, copiedCount, placedCount] = [0, 0, 0]
    const parts = new Set(ownParts)
    for (const [source, chosen] of Map.groupBy(slots.values(), ({ part }) => part)) {
      const part = parts.has(source) ? source : await this.#copy(source)
      if (part === undefined) continue
      parts.add(part)
      const placed = placeSlots(part, chosen, positions)
      const wanted = placed.filter(({ key }) => this.#group.has(key))
      placedCount += placed.length - wanted.length
      if (wanted.length === 0) continue
      reused.push(describeReuse(part, wanted, { ...this.#request, seed: this.#seed }, part !== source))
      if (part === source) ownCount += wanted.length
      else {
        copiedCount += wanted.length
        lenders.add(source.campaign.job?.id ?? source.campaign.id)
      }
    }
    for (const part of parts) if (await part.save()) this.hasMoved = true

    if (copiedCount > 0) this.#notices.push(notices.reusing(copiedCount, lenders))
    const declinedCount = declined.intersection(this.#group).size
    if (declinedCount > 0) this.#notices.push(notices.declined(declinedCount))
    if (left !== undefined) this.#explainLeftovers(slots, positions.size - this.#group.size - placedCount)
    return { reused: reused.sort((a, b) => Number(a.isRunning) - Number(b.isRunning)), ownCount }
  }

  /** Cancels the campaigns that have lost data or have other limits. Returns those that go on, with the run's priority. */
  async #keepRunning(parts: readonly Part[]): Promise<Set<Part>> {
    const { priority } = this.#request.options
    const running = new Set<Part>()
    for (const part of parts) {
      const { id, state, lostBlocks } = part.campaign
      if (state !== 'running') continue
      if (part.description.limits === this.#digests.limits && !lostBlocks?.length) {
        running.add(part)
        if (priority !== undefined)
          await this.#journal.host.scheduleCampaign(id, { priority }).catch(ignoreEnded)
      } else if (part.slots().some(({ key }) => this.#group.has(key)))
        await part.cancel('replaced by a later run of its script')
    }
    return running
  }

  /** Removes the calls that the run has dropped or sends again, and those that another task supplies. */
  async #vacate(job: EarlierJob, chosen: ReadonlyMap<string, Slot>): Promise<void> {
    const dropped = listDroppedSlots(job, this.#calls)
    for (const part of new Set(dropped.map((slot) => slot.part))) await part.excuseExceptions()
    for (const slot of dropped) move(slot, null)
    for (const slot of listUsedSlots(job)) {
      const position = this.#calls.positions.get(slot.key)
      if (position !== undefined)
        move(slot, this.#group.has(slot.key) || chosen.has(slot.key) ? null : position)
    }
  }

  /** Copies another job's campaign into the run's job, which the copy may begin. */
  async #copy({ campaign }: Part): Promise<Part | undefined> {
    const { host } = this.#journal
    try {
      const { id } = await host.copyCampaign(campaign.id, this.#id === undefined ? {} : { job: this.#id })
      this.#id ??= id
      const copy = (await host.campaigns([id])).filter((one) => one.id === id)
      return (await loadParts(this.#journal, copy))[0]
    } catch (error) {
      this.#notices.push(notices.copyFailed(campaign.job?.id ?? campaign.id, error))
      return undefined
    }
  }

  /** Says how the job of a run that has left another one differs from the run's calls. */
  #explainLeftovers(slots: ReadonlyMap<string, Slot>, lacking: number): void {
    if (lacking > 0) this.#notices.push(notices.lacks(lacking))
    const tasks = new Set(slots.values().map(({ part, task }) => part.description.tasks[task]))
    if (tasks.values().some((task) => task?.keys.some((key) => !this.#calls.positions.has(key))))
      this.#notices.push(notices.hasForeignCalls())
  }

  /** Marks a job as this run's, and as the last of its series, so that their common name selects it. */
  async #label(first: string): Promise<void> {
    await this.#journal.host.annotateCampaign(first, { job: labelRun(this.#request, this.#series) })
  }
}

/** Returns the labels of a job's first campaign. */
export function labelRun({ run, script }: Pick<RunJoin, 'run' | 'script'>, series: string | undefined) {
  return { run, script, ...(series !== undefined && { series, lastRun: Math.floor(systemClock.now()) }) }
}

/** Moves a part's chosen calls to their positions, and returns them, except for a task whose name cannot state them. */
function placeSlots(part: Part, chosen: readonly Slot[], positions: RunCalls['positions']): Slot[] {
  const slots = chosen.map((slot) => ({ ...slot, part }))
  for (const slot of slots) move(slot, positions.get(slot.key) ?? null)
  for (const task of new Set(slots.map((slot) => slot.task)))
    if (!part.fitsName(task)) part.positions[task]?.fill(null)
  return slots.filter((slot) => positionOf(slot) !== null)
}
