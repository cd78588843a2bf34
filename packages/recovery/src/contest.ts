import { AskeeError, type Milliseconds, type Timers } from '@askee/core'
import type { Machine } from './generation.ts'
import { isMajority, judge, type Sight, type Sights, type Terms } from './lease.ts'
import type { Place } from './place.ts'
import type { BackupSealing } from './sealing.ts'
import { type Appointment, type FoundWord, findWord, leaveWord, type Word } from './words.ts'

export interface ContestInit {
  readonly appointment: Appointment
  /** Those of the appointment, in its order. */
  readonly places: readonly Place[]
  readonly sealing: BackupSealing
  /** Time that also passes while this machine sleeps. */
  readonly awake: () => Milliseconds
  readonly timers: Timers
  readonly signal: AbortSignal
}

/**
 * Finds at places what the node agreed on with its standbys. These places keep the names that they have on this machine, the others
 * those that the node gave them.
 * @returns undefined where nobody appointed a standby, or it was dismissed
 * @throws AskeeError `recovery/place` when none can be reached
 */
export async function findAppointment(
  places: readonly Place[],
  sealing: BackupSealing,
): Promise<Appointment | undefined> {
  const found: { readonly word: Word; readonly name: string }[] = []
  const dismissed = new Set<string | undefined>()
  const problems: unknown[] = []
  for (const place of places) {
    try {
      const one = await findWord(place, sealing)
      dismissed.add(one?.dismissed)
      if (one?.word !== undefined) found.push({ word: one.word, name: place.name })
    } catch (error) {
      problems.push(error)
    }
  }
  if (places.length > 0 && problems.length === places.length) throw problems[0]
  // A place that was away meanwhile may know nothing but an appointment of before.
  const [newest] = found
    .map(({ word }) => word.appointment)
    .filter(({ id }) => !dismissed.has(id))
    .toSorted((a, b) => b.at - a.at)
  if (newest === undefined) return undefined
  const names = [...newest.places]
  for (const { word, name } of found) if (word.appointment.id === newest.id) names[word.at] = name
  return { ...newest, places: names }
}

/** Resolves when the node left no new word at a majority of the places for so long that it is the node no more. */
export async function awaitSilence(init: ContestInit): Promise<void> {
  await contend(init, undefined)
}

/**
 * Resolves when this machine is the node.
 * @returns when it ceases to be, unless it renews its word before
 * @throws AskeeError `recovery/elsewhere` with `since` when another machine is, `recovery/dismissed` when the node ended the appointment,
 * `recovery/replaced` when there is another one
 */
export async function becomeNode(init: ContestInit, machine: Machine): Promise<Milliseconds> {
  return contend(init, machine)
}

async function contend(init: ContestInit, machine: Machine | undefined): Promise<Milliseconds> {
  const { appointment, places, sealing, awake, timers, signal } = init
  const terms: Terms = { lease: appointment.lease, places: places.length }
  /** So long a place may take to answer. */
  const patience = appointment.lease / 4
  const ask = async <T>(work: (place: Place, at: number) => Promise<T>): Promise<Map<number, T>> => {
    const answers = new Map<number, T>()
    const asked = places.map(async (place, at) => {
      answers.set(at, await work(place, at))
    })
    await settled(asked, timers, patience)
    // Those that come later come into nothing.
    return new Map(answers)
  }
  let sights: Sights = new Map()
  let own: ReadonlyMap<number, string> = new Map()
  for (;;) {
    signal.throwIfAborted()
    const began = awake()
    const words = await ask(async (place) => ({ found: await findWord(place, sealing), since: awake() }))
    const found = new Map<number, Sight>()
    let dismissed = 0
    let replaced = 0
    for (const [at, { found: one, since }] of words) {
      // A place that has none may be a disk that is not mounted, and says nothing of the node.
      if (one === undefined) continue
      // First: whoever took over may have ended the appointment since.
      if (machine !== undefined) assertNoOther(one, machine, sights.get(at))
      if (one.dismissed === appointment.id) dismissed++
      else if (isOfAnother(one, appointment, machine)) replaced++
      else found.set(at, { mark: one.mark, since })
    }
    if (isMajority(dismissed, terms)) throw new AskeeError('recovery/dismissed', 'the standby was dismissed')
    if (isMajority(dismissed + replaced, terms)) {
      throw new AskeeError(
        'recovery/replaced',
        'a new standby has been appointed since, maybe by another machine',
      )
    }
    const judged = judge(terms, sights, { began, found }, own)
    sights = judged.sights
    if (judged.step === 'live') return began + appointment.lease
    if (machine === undefined && judged.step !== 'wait') return began
    if (judged.step === 'ask' && machine !== undefined) {
      own = await ask((place, at) => leaveWord(place, sealing, { appointment, at, machine, isNode: false }))
      // Seen at once, its time begins before that of others who see it.
      continue
    }
    await timers.sleep(appointment.lease / 20, signal)
  }
}

/** A word that this machine left before it appointed a standby anew is as good as any. */
function isOfAnother({ word }: FoundWord, { id }: Appointment, machine: Machine | undefined): boolean {
  return word !== undefined && word.appointment.id !== id && word.machine.id !== machine?.id
}

/** Another machine is the node when it was made later than this one, or is seen to go on. */
function assertNoOther({ word, mark }: FoundWord, machine: Machine, before: Sight | undefined): void {
  if (word === undefined || !word.isNode || word.machine.id === machine.id) return
  const goesOn = before !== undefined && before.mark !== mark
  const { since } = word.machine
  if (since <= machine.since && !goesOn) return
  throw new AskeeError('recovery/elsewhere', 'this node now runs on another machine', { since })
}

/** Resolves when all are settled, or after `span`. */
async function settled(work: readonly Promise<unknown>[], timers: Timers, span: Milliseconds): Promise<void> {
  await new Promise<void>((resolve) => {
    const cancel = timers.after(span, resolve)
    void Promise.allSettled(work).then(() => {
      cancel()
      resolve()
    })
  })
}
