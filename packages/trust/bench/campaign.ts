/**
 * Simulates a requester's volunteers, some of which cheat. The simulation uses the real trust rules and a simplified form of the
 * voting in @askee/compute. It measures how many wrong results are accepted, and how long honest nodes are excluded from work.
 */
import type { NodeId, Random, Timestamp } from '@askee/core'
import {
  aggregateReports,
  applyObservation,
  createEmptyEvidence,
  type GoodBadTally,
  initialTrustState,
  mayWork,
  NEWCOMER_RESULT_THRESHOLD,
  resetAccuracy,
  type TrustState,
  trustStateAt,
} from '@askee/trust'

/**
 * Attacks on results:
 * - `collusion`: all attackers always give the same wrong answer
 * - `on-off`: like `collusion`, but an attacker cheats only while it is trusted
 * - `whitewashing`: a detected attacker returns at once with a new identity
 * - `ambush`: attackers cheat on a task only if they hold more than f of its replicas
 * - `sybils`: all attackers join at once, halfway through the run
 *
 * Attacks on reports, by trusted observers:
 * - `slander`: attackers compute correctly and give honest nodes the worst rating
 * - `praise`: like `on-off`, and attackers also give each other the best rating
 * - `praised-names`: `praise` combined with `whitewashing`
 */
export const ATTACKS = [
  'collusion',
  'on-off',
  'whitewashing',
  'sybils',
  'slander',
  'praise',
  'praised-names',
  'ambush',
] as const
export type Attack = (typeof ATTACKS)[number]

export interface CampaignModel {
  readonly volunteers: number
  /** Fraction of the volunteers that cheat. */
  readonly malicious: number
  readonly attack: Attack
  readonly f: number
  readonly tasks: number
  /** Time from the first task to the last. */
  readonly days: number
}

export interface CampaignOutcome {
  /** Number of wrong results accepted in the first and second half of the run. */
  readonly wrong: readonly [number, number]
  /** Fraction of the time during which honest volunteers were excluded from work. */
  readonly harmed: number
}

/** A simulated volunteer's identity. In the `whitewashing` attack, an attacker takes a new identity each time it is caught. */
interface Volunteer {
  readonly computer: number
  readonly name: NodeId
  readonly isMalicious: boolean
  state: TrustState
  /** Number of the volunteer's results that were judged. */
  seen: number
  /** The node whose vote last quarantined this volunteer. */
  accuser: Volunteer | null
}

interface Vote {
  readonly volunteer: Volunteer
  readonly answer: 'right' | 'wrong'
}

const DAY = 24 * 3_600_000
const REPORT_ATTACKS: readonly Attack[] = ['slander', 'praise', 'praised-names']
const WHITEWASHING_ATTACKS: readonly Attack[] = ['whitewashing', 'praised-names']
/**
 * How many correct results each honest author of reports has seen from each volunteer before the simulation starts. Attackers get
 * the same number.
 */
const SEEN_ELSEWHERE = 20

export function simulateAttackedCampaign(model: CampaignModel, random: Random): CampaignOutcome {
  const { attack, f, tasks } = model
  const cheats = Math.round(model.volunteers * model.malicious)
  let names = 0
  const join = (computer: number, now: Timestamp): Volunteer => ({
    computer,
    name: `${names++}` as NodeId,
    isMalicious: computer < cheats,
    state: initialTrustState(now),
    seen: 0,
    accuser: null,
  })
  const volunteers = Array.from({ length: model.volunteers }, (_, i) => join(i, 0))
  const wrong: [number, number] = [0, 0]
  let harmed = 0
  for (let task = 0; task < tasks; task++) {
    const now = (task * model.days * DAY) / tasks
    const half = task < tasks / 2 ? 0 : 1
    const present = attack === 'sybils' && half === 0 ? volunteers.slice(cheats) : volunteers
    for (const volunteer of present) {
      if (volunteer.state.until !== null) volunteer.state = trustStateAt(volunteer.state, now)
    }
    const eligible = present.filter(({ state }) => mayWork(state))
    harmed += volunteers.length - cheats - eligible.filter(({ isMalicious }) => !isMalicious).length
    const votes = vote(eligible, attack, f, random)
    const [right, cheating] = sides(votes)
    for (const { volunteer } of votes) volunteer.seen++
    const [winners, losers] = cheating.length > right.length ? [cheating, right] : [right, cheating]
    if (winners === cheating) wrong[half]++
    for (const volunteer of winners) {
      const reported = REPORT_ATTACKS.includes(attack)
        ? reportedAccuracy(volunteer, volunteers, now)
        : undefined
      volunteer.state = applyObservation(volunteer.state, 'right', now, reported)
    }
    for (const volunteer of losers) {
      accuse(volunteer, winners, volunteers, now)
      const isFound = volunteer.isMalicious && !mayWork(volunteer.state)
      if (isFound && WHITEWASHING_ATTACKS.includes(attack))
        volunteers[volunteer.computer] = join(volunteer.computer, now)
    }
  }
  const honest = model.volunteers - cheats
  return { wrong, harmed: harmed / tasks / honest }
}

/** The accuracy that trusted volunteers report for one volunteer. */
function reportedAccuracy(
  about: Volunteer,
  volunteers: readonly Volunteer[],
  now: Timestamp,
): GoodBadTally | undefined {
  if (about.state.zone !== 'monitored') return undefined
  const reports = volunteers
    .filter(({ state }) => state.zone === 'trusted')
    .map((observer) => ({
      observer: observer.name,
      at: now,
      nodes: new Map([
        [about.name, { ...createEmptyEvidence(now), accuracy: reportOf(observer, about, volunteers.length) }],
      ]),
    }))
  return aggregateReports(about.name, reports, now).accuracy
}

function reportOf(observer: Volunteer, about: Volunteer, names: number): GoodBadTally {
  if (!observer.isMalicious) return { good: Number(about.name) < names ? SEEN_ELSEWHERE : 0, bad: 0 }
  return about.isMalicious ? { good: 1e4, bad: 0 } : { good: 0, bad: 1e4 }
}

function sides(votes: readonly Vote[]): [right: Volunteer[], wrong: Volunteer[]] {
  const of = (side: Vote['answer']) =>
    votes.filter(({ answer }) => answer === side).map(({ volunteer }) => volunteer)
  return [of('right'), of('wrong')]
}

/** Collects 2f+1 answers, then one more at a time until f+1 agree. */
function vote(eligible: Volunteer[], attack: Attack, f: number, random: Random): readonly Vote[] {
  const drawn: Volunteer[] = []
  for (;;) {
    drawn.push(draw(eligible, drawn, random))
    const votes = drawn.map(
      (volunteer): Vote => ({ volunteer, answer: answerOf(volunteer, drawn, attack, f) }),
    )
    const isDecided = drawn.length > 2 * f && Math.max(...sides(votes).map((side) => side.length)) > f
    if (isDecided || eligible.length === 0) return votes
  }
}

function answerOf(
  { isMalicious, state }: Volunteer,
  drawn: readonly Volunteer[],
  attack: Attack,
  f: number,
): Vote['answer'] {
  if (!isMalicious) return 'right'
  if (attack === 'slander') return 'right'
  if (attack === 'on-off' || REPORT_ATTACKS.includes(attack))
    return state.zone === 'trusted' ? 'wrong' : 'right'
  if (attack === 'ambush') return drawn.filter((other) => other.isMalicious).length > f ? 'wrong' : 'right'
  return 'wrong'
}

/** Picks a random volunteer for a task. If a newcomer already has the task, volunteers that are not newcomers are preferred. */
function draw(eligible: Volunteer[], drawn: readonly Volunteer[], random: Random): Volunteer {
  const isFamiliar = ({ seen }: Volunteer): boolean => seen >= NEWCOMER_RESULT_THRESHOLD
  const familiar = drawn.every(isFamiliar) ? eligible : eligible.filter(isFamiliar)
  const from = familiar.length > 0 ? familiar : eligible
  const chosen = from[random.below(from.length)] as Volunteer
  eligible.splice(eligible.indexOf(chosen), 1)
  return chosen
}

/** Applies a wrong result to the volunteer's trust state, with the same rules as `TrustStore.accuse`. */
function accuse(
  volunteer: Volunteer,
  judges: readonly Volunteer[],
  volunteers: readonly Volunteer[],
  now: Timestamp,
): void {
  const stopped = volunteers.filter(({ state }) => state.zone === 'quarantined')
  const accuser = judges.find((judge) => !stopped.some((other) => other.accuser === judge))
  if (accuser === undefined) {
    volunteer.state = resetAccuracy(volunteer.state, now)
    return
  }
  volunteer.state = applyObservation(volunteer.state, 'wrong', now)
  volunteer.accuser = accuser
  for (const other of stopped) {
    if (other.accuser === volunteer) other.state = resetAccuracy(other.state, now)
  }
}
