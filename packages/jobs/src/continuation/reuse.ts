/**
 * Chooses the earlier task that supplies each call of a run, from the run's own job or from others.
 *
 * Another job is never changed. Its campaign is copied into the run's job, so either job can be deleted. A job begins
 * to use a task only if the run has all of its calls: a task is verified and recorded as a whole, so a call that the
 * user has removed would otherwise appear in the job's record.
 */
import type { ReusedCampaignView, RunJoin } from '@askee/client'
import { getOrInsert } from '@askee/core'
import { type Part, positionOf, type Slot } from './part.ts'

/** Values of an answer's field `draws`, as in `_guest/random.py`. */
const [NO_DRAWS, OWN_DRAWS, SHARED_DRAWS] = [0, 1, 2]

export interface Sources {
  /** The parts of the run's job, and of other jobs. Each list has the preferred part first. */
  readonly own: readonly Part[]
  readonly others: readonly Part[]
  /** Whether the unfinished tasks of a part are worth waiting for. */
  mayFinish(part: Part): boolean
  /** Whether the run has received a call's value already, so that its job needs the task in any case. */
  wasReceived(slot: Slot): boolean
}

export interface Selection {
  /** The slot that supplies each call, by the call's key. */
  readonly slots: Map<string, Slot>
  /** The keys of the calls that were passed over, because their tasks have calls that the run lacks. */
  readonly declined: Set<string>
}

/** @param positions the run's calls, by key */
export async function selectSlots(
  sources: Sources,
  positions: ReadonlyMap<string, number>,
): Promise<Selection> {
  const own = new Set(sources.own)
  const ownSlots = sources.own.flatMap((part) => part.slots())
  const offers = [
    // A call stays in the task that the job uses for it.
    ...ownSlots.filter((slot) => positionOf(slot) !== null),
    ...ownSlots.filter((slot) => positionOf(slot) === null),
    ...sources.others.flatMap((part) => part.slots()),
  ]
  const verdicts = new Map<object | undefined, boolean>()
  const isAcceptable = ({ part, task }: Slot): boolean =>
    getOrInsert(verdicts, part.positions[task], () => {
      const isInUse = own.has(part) && part.positions[task]?.some((position) => position !== null)
      return isInUse || part.description.tasks[task]?.keys.every((key) => positions.has(key)) === true
    })
  const selection: Selection = { slots: new Map(), declined: new Set() }
  for (const slot of offers) {
    const { part, task, key } = slot
    if (!positions.has(key) || selection.slots.has(key)) continue
    if (!(await part.isUsable(task, sources.mayFinish(part)))) continue
    if (isAcceptable(slot) || sources.wasReceived(slot)) {
      selection.slots.set(key, slot)
      selection.declined.delete(key)
    } else selection.declined.add(key)
  }
  return selection
}

/**
 * Tells the client which results of a part to read, and which of them still serve.
 * @param slots the calls that it supplies, which have their new positions
 * @param isCopy whether the part comes from another job
 */
export function describeReuse(
  part: Part,
  slots: readonly Slot[],
  { seed, scriptSeed }: Pick<RunJoin, 'seed' | 'scriptSeed'>,
  isCopy: boolean,
): ReusedCampaignView {
  const { campaign, description } = part
  const hasSameSeed = description.seed === seed
  // Unseeded numbers depend on the seed and on a call's position. The initializer's must be equal for all calls.
  const isForeign = isCopy || description.scriptSeed !== scriptSeed
  const drawsInPlace = hasSameSeed ? SHARED_DRAWS : isForeign ? NO_DRAWS : OWN_DRAWS
  const tasks = [...Map.groupBy(slots, ({ task }) => task)].map(([index, ofTask]) => {
    const sent = description.tasks[index]?.positions ?? []
    const positions: (number | null)[] = sent.map(() => null)
    for (const slot of ofTask) positions[slot.offset] = positionOf(slot)
    const isInPlace = ofTask.every(({ offset }) => positions[offset] === sent[offset])
    return { index, positions, maxDraws: isInPlace ? drawsInPlace : NO_DRAWS }
  })
  return {
    id: campaign.id,
    kind: campaign.job?.format ?? 'program',
    isRunning: campaign.state === 'running',
    taskCount: campaign.tasks,
    hasSameSeed,
    // A value that depends on the date serves only to complete an interrupted run.
    acceptsDates: campaign.job?.receivedDates === undefined,
    ...(campaign.job?.difference && { difference: campaign.job.difference }),
    tasks,
  }
}
