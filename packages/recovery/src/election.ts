import { AskeeError, type Milliseconds, type Timers } from '@askee/core'
import {
  type FailoverAppointment,
  type LeaseRecord,
  readLeaseRecord,
  type StoredLeaseRecord,
  writeLeaseRecord,
} from './control-records.ts'
import type { DataDirectoryIdentity } from './generation.ts'
import {
  isMajority,
  type LeaseObservation,
  type LeaseObservations,
  type LeaseTerms,
  nextElectionStep,
} from './lease.ts'
import type { BackupCipher } from './sealing.ts'
import type { BackupTarget } from './target.ts'

export interface ElectionInit {
  readonly appointment: FailoverAppointment
  /** The backup targets, in the order in which the appointment lists them. */
  readonly places: readonly BackupTarget[]
  readonly sealing: BackupCipher
  /** Returns the time since boot. Despite the name, it includes time spent asleep, because a lease runs out during sleep too. */
  readonly awake: () => Milliseconds
  readonly timers: Timers
  readonly signal: AbortSignal
}

/**
 * Reads the current standby appointment from the backup targets.
 * Two machines may know one target under different names. The returned `places` use this machine's names for the given `targets`,
 * and the primary's names for all other targets.
 * @returns undefined if no standby was appointed, or if the standby was dismissed
 * @throws AskeeError `recovery/place` if no target is reachable
 */
export async function findAppointment(
  targets: readonly BackupTarget[],
  sealing: BackupCipher,
): Promise<FailoverAppointment | undefined> {
  const found: { readonly word: LeaseRecord; readonly name: string }[] = []
  const dismissed = new Set<string | undefined>()
  const problems: unknown[] = []
  for (const target of targets) {
    try {
      const one = await readLeaseRecord(target, sealing)
      dismissed.add(one?.dismissed)
      if (one?.word !== undefined) found.push({ word: one.word, name: target.name })
    } catch (error) {
      problems.push(error)
    }
  }
  if (targets.length > 0 && problems.length === targets.length) throw problems[0]
  // A target that was offline for a while may hold only an older appointment.
  const [newest] = found
    .map(({ word }) => word.appointment)
    .filter(({ id }) => !dismissed.has(id))
    .toSorted((a, b) => b.at - a.at)
  if (newest === undefined) return undefined
  const names = [...newest.places]
  for (const { word, name } of found) if (word.appointment.id === newest.id) names[word.at] = name
  return { ...newest, places: names }
}

/** Resolves when the primary's lease record has stayed unchanged for a whole lease period on a majority of the targets. */
export async function awaitLeaseExpiry(init: ElectionInit): Promise<void> {
  await contend(init)
}

/**
 * Resolves when this machine has become the primary.
 * @returns the time at which this machine's lease expires unless it is renewed
 * @throws AskeeError `recovery/elsewhere` if another machine is the primary, `recovery/dismissed` if the appointment was ended,
 * `recovery/replaced` if there is a newer appointment. The first of these has `since` in its details.
 */
export function acquireLease(init: ElectionInit, machine: DataDirectoryIdentity): Promise<Milliseconds> {
  return contend(init, machine)
}

async function contend(init: ElectionInit, machine?: DataDirectoryIdentity): Promise<Milliseconds> {
  const { appointment, places, sealing, awake, timers, signal } = init
  const terms: LeaseTerms = { lease: appointment.lease, places: places.length }
  /** Runs `work` on all targets, and returns the results that arrive within a quarter of the lease, by target index. */
  const ask = async <T>(work: (target: BackupTarget, at: number) => Promise<T>): Promise<Map<number, T>> => {
    const answers = new Map<number, T>()
    const asked = places.map(async (target, at) => answers.set(at, await work(target, at)))
    await new Promise<void>((resolve) => {
      const cancel = timers.after(appointment.lease / 4, resolve)
      void Promise.allSettled(asked).then(() => {
        cancel()
        resolve()
      })
    })
    // Copy the map, so that late responses are ignored.
    return new Map(answers)
  }
  let observations: LeaseObservations = new Map()
  let own: ReadonlyMap<number, string> = new Map()
  for (;;) {
    signal.throwIfAborted()
    const began = awake()
    const records = await ask(async (target) => ({
      found: await readLeaseRecord(target, sealing),
      since: awake(),
    }))
    const found = new Map<number, LeaseObservation>()
    let dismissed = 0
    let replaced = 0
    for (const [at, { found: one, since }] of records) {
      // A target without a record may be an unmounted disk, so it is no evidence about the primary.
      if (one === undefined) continue
      const { word } = one
      // Check this first, because a machine that took over may have ended the appointment since.
      if (machine !== undefined) assertNoOtherPrimary(one, machine, observations.get(at))
      if (one.dismissed === appointment.id) dismissed++
      else if (word && word.appointment.id !== appointment.id && word.machine.id !== machine?.id) replaced++
      else found.set(at, { mark: one.mark, since })
    }
    if (isMajority(dismissed, terms)) throw new AskeeError('recovery/dismissed', 'the standby was dismissed')
    if (isMajority(dismissed + replaced, terms)) {
      const message = 'a new standby has been appointed since, maybe by another computer'
      throw new AskeeError('recovery/replaced', message)
    }
    const decision = nextElectionStep(terms, observations, { began, found }, own)
    observations = decision.observations
    if (decision.step === 'live') return began + appointment.lease
    if (machine === undefined && decision.step !== 'wait') return began
    if (decision.step === 'ask' && machine !== undefined) {
      own = await ask((target, at) =>
        writeLeaseRecord(target, sealing, { appointment, at, machine, isNode: false }),
      )
      // Poll again at once, so that this machine's timer for the record starts before that of any other observer.
      continue
    }
    await timers.sleep(appointment.lease / 20, signal)
  }
}

/**
 * Throws if the lease record shows that another machine is the primary. The other machine counts as the primary if it was
 * restored later than this machine, or if it is still renewing the record.
 */
function assertNoOtherPrimary(
  { word, mark }: StoredLeaseRecord,
  machine: DataDirectoryIdentity,
  before: LeaseObservation | undefined,
): void {
  if (word === undefined || !word.isNode || word.machine.id === machine.id) return
  const isRenewing = before !== undefined && before.mark !== mark
  const { since } = word.machine
  if (since <= machine.since && !isRenewing) return
  throw new AskeeError('recovery/elsewhere', 'this agent now runs on another computer', { since })
}
