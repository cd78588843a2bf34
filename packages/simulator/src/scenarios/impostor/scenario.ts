import {
  ATTACKERS,
  type AttackerKind,
  createEstablishedPartnerPair,
  openSession,
  simulateTraffic,
} from './attackers.ts'
import { createMarkerNode, type MarkerSimulationNode } from './node.ts'

export interface AttackerReport {
  readonly kind: AttackerKind
  readonly trials: number
  readonly detected: number
  /** Median number of the impostor's messages until detection; null if none was detected. */
  readonly medianMessages: number | null
}

export interface ImpostorReport {
  readonly scenario: 'impostor'
  readonly seed: number
  readonly attackers: readonly AttackerReport[]
  /** The number of messages that genuine partners sent. `falseAlarms` counts the alarms that these messages raised. */
  readonly messages: number
  readonly falseAlarms: number
  readonly passed: boolean
}

export interface ImpostorSimulationInit {
  readonly seed: number
  /** Number of impostors of each kind. */
  readonly trials: number
  /** Minimum number of messages from genuine partners. */
  readonly messages: number
}

/** The fraction of the requested trials that is run for attacks that need hours of simulated preparation. */
const TRIAL_FRACTION: Partial<Record<AttackerKind, number>> = { 'changed-workload': 0.1 }
const MIN_DETECTION_RATE = 0.95
/** For each listed attack, the limit on the median number of messages until detection. A higher median fails the run. */
const MAX_MEDIAN_MESSAGES: Partial<Record<AttackerKind, number>> = { replay: 1, 'stolen-key': 8 }
const MAX_FALSE_ALARM_RATE = 1e-6

/** Runs impostors and genuine partners against the behavioral checks that every agent uses. */
export async function simulateImpostors(init: ImpostorSimulationInit): Promise<ImpostorReport> {
  const { seed, trials, messages } = init
  const attackers: AttackerReport[] = []
  for (const kind of Object.keys(ATTACKERS) as AttackerKind[]) {
    const count = Math.ceil(trials * (TRIAL_FRACTION[kind] ?? 1))
    const noticed: number[] = []
    for (let trial = 0; trial < count; trial++) {
      const pair = await createEstablishedPartnerPair(seed * 1_000_003 + attackers.length * trials + trial)
      const took = await ATTACKERS[kind](pair)
      if (took !== null) noticed.push(took)
    }
    const medianMessages = noticed.sort((a, b) => a - b)[noticed.length >> 1] ?? null
    attackers.push({ kind, trials: count, detected: noticed.length, medianMessages })
  }
  const genuine = await simulateGenuinePartners(seed, messages)
  const areFound = attackers.every(
    ({ kind, trials: all, detected, medianMessages }) =>
      detected > MIN_DETECTION_RATE * all &&
      (medianMessages ?? 0) <= (MAX_MEDIAN_MESSAGES[kind] ?? Number.POSITIVE_INFINITY),
  )
  const passed = areFound && genuine.falseAlarms <= Math.max(1, MAX_FALSE_ALARM_RATE * genuine.messages)
  return { scenario: 'impostor', seed, attackers, ...genuine, passed }
}

/** Simulates genuine partners that open sessions, restart and lose unsaved state, as real computers do. */
async function simulateGenuinePartners(
  seed: number,
  minMessages: number,
): Promise<Pick<ImpostorReport, 'messages' | 'falseAlarms'>> {
  let pair = await createEstablishedPartnerPair(seed)
  let [messages, falseAlarms] = [0, 0]
  let channels = openSession(pair)
  let wasOdd = false
  const alarms = ({ markers }: MarkerSimulationNode): number => markers.counts().alarms
  for (let minute = 1; messages < minMessages; minute++) {
    messages += await simulateTraffic(pair, channels[minute % 2 === 0 ? 0 : 1])
    const isOdd: boolean = pair.partner.markers.partners().some(({ odd }) => odd !== null)
    if (isOdd && !wasOdd) falseAlarms++
    wasOdd = isOdd
    if (minute % 60 !== 0) continue
    // The victim's computer crashes, and keeps only its persisted state.
    if (pair.random.below(10) === 0) {
      falseAlarms += alarms(pair.victim)
      pair = { ...pair, victim: await createMarkerNode(pair.victim.id, pair, pair.victim.disk()) }
    }
    channels = openSession(pair)
  }
  return { messages, falseAlarms: falseAlarms + alarms(pair.victim) + alarms(pair.partner) }
}
