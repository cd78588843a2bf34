import type { ConsentState, ConsentTerms } from '@askee/consent'
import { transitionConsent } from '@askee/consent/machine'
import { digestOf, type Milliseconds, utf8 } from '@askee/core'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import type { SeededRandom } from './random.ts'
import { START_TIME } from './world.ts'

/** One in this many machines is switched on and off regardless of the time of day. The others follow a daily cycle. */
const RESTLESS_ONE_IN = 5
const SESSION: Milliseconds = 2 * HOUR
const SPREAD = 1
/** The probability that a machine is switched on in each hour of its day, relative to the busiest hour. */
const DAILY = [
  0.15, 0.1, 0.08, 0.08, 0.1, 0.2, 0.35, 0.55, 0.75, 0.85, 0.9, 0.9, 0.85, 0.85, 0.85, 0.85, 0.85, 0.9, 0.95,
  1, 1, 0.9, 0.6, 0.3,
] as const
/** Mean time until an offline machine is switched on, in the busiest hour. */
const ABSENCE: Milliseconds = 80 * MINUTE

export function hasNoDailyCycle(nodeIndex: number): boolean {
  return nodeIndex % RESTLESS_ONE_IN === 0
}

/** How long a machine stays on. */
export function onlineDuration(random: SeededRandom): Milliseconds {
  return Math.max(MINUTE, random.logNormal(SESSION, SPREAD))
}

/** How long a machine stays off. `zone` is the UTC offset in hours, or null for a machine without a daily cycle. */
export function offlineDuration(random: SeededRandom, now: Milliseconds, zone: number | null): Milliseconds {
  if (zone === null) return random.wait(2 * ABSENCE)
  let wait = random.wait(ABSENCE)
  while (!random.happens(relativeActivityInTimeZone(now + wait, zone))) wait += random.wait(ABSENCE)
  return wait
}

/** The activity in a time zone, as a fraction of the busiest hour. */
export function relativeActivityInTimeZone(now: Milliseconds, zone: number): number {
  const hour = Math.floor(((((START_TIME + now) % DAY) + (zone + 24) * HOUR) / HOUR) % 24)
  return DAILY[hour] ?? 0
}

/** The terms to which every simulated volunteer consents. */
const TERMS: ConsentTerms = {
  permissions: {
    resources: { cpuPercentMax: 100, ramMbMax: 512, storageGbMax: 1, bandwidthMbpsMax: 100 },
    tasks: { kinds: ['scientific-compute'], minReputation: 0, maxDurationHours: 1 },
    monitoring: { userActivityYield: true, resourceMonitoring: true, auditLogging: true },
  },
  purposes: ['simulation'],
  data: ['task', 'machine'],
  lifetime: 30 * DAY,
  maxRenewals: 0,
}
const TEXT = digestOf(utf8('the terms of the simulation'))
const INVITED = transitionConsent(
  { phase: 'unknown' },
  {
    type: 'Invite',
    now: START_TIME,
    asked: { manifest: TEXT, terms: TERMS, until: Number.MAX_SAFE_INTEGER },
  },
).state
const shown = { terms: TERMS, textDigest: TEXT, clauses: [] }
const SHOWN = transitionConsent(INVITED, { type: 'Review', now: START_TIME, shown }).state

/** Grants a consent, usually for a month and sometimes for less than an hour. */
export function grantConsent(random: SeededRandom, now: number, token: string): ConsentState {
  const lifetime = random.happens(0.1) ? random.unit() * HOUR : TERMS.lifetime
  const expires = Math.ceil(now + lifetime)
  return transitionConsent(SHOWN, { type: 'Grant', now, textDigest: TEXT, token, expires }).state
}

/** Draws the time until the owner next starts using a running machine. */
export function timeUntilOwnerActive(random: SeededRandom): Milliseconds {
  return random.wait(40 * MINUTE)
}

export function ownerActiveDuration(random: SeededRandom): Milliseconds {
  return Math.min(9 * MINUTE, random.logNormal(2 * MINUTE, SPREAD))
}
