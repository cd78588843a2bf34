import type { VolunteerChoices } from '@askee/client'
import { type ConsentLimitValues, LIMIT_NAMES, type LimitName } from '@askee/consent/terms'
import { DAY, HOUR } from '@askee/core/units'
import { count, megabytes, messages, moment, span } from '../i18n/index.ts'
import { type Manifest, requestedLimits } from './manifest.ts'

/** A limit that the volunteer can lower. The first option is the most permissive: the value that the requester asked for. */
export interface LimitChoice {
  readonly field: keyof VolunteerChoices
  readonly name: string
  readonly note: string
  readonly options: readonly (readonly [value: number, text: string])[]
}

/** For each limit, the lower values that the user can select, and the function that formats them. */
const CHOICES: Readonly<Record<LimitName, { steps: readonly number[]; show: (value: number) => string }>> = {
  cpuPercentMax: { steps: [50, 25, 10], show: (value) => `${count(value)} %` },
  ramMbMax: { steps: [4096, 2048, 1024, 512, 256, 128], show: megabytes },
  storageGbMax: { steps: [10, 5, 1, 0.1], show: (value) => `${count(value)} GB` },
  bandwidthMbpsMax: { steps: [10, 5, 2, 1], show: (value) => `${count(value)} Mbit/s` },
  minReputation: {
    // Nothing to choose: a requester has no reputation until it has computed for this node.
    steps: [],
    show: (value) => (value === 0 ? messages.review.anybody : messages.review.atLeast(value * 100)),
  },
  maxDurationHours: { steps: [8, 4, 2, 1, 0.25], show: (value) => span(value * HOUR) },
}

export function formatLimit(name: LimitName, value: number): string {
  return CHOICES[name].show(value)
}

/** The limits to display. A minimum reputation of 0 is omitted, because it restricts nothing. */
export function visibleLimitNames(limits: ConsentLimitValues): LimitName[] {
  return LIMIT_NAMES.filter((name) => name !== 'minReputation' || limits[name] > 0)
}

/** Lists an invitation's limits with the options for each, which include the values in `earlier`. */
export function listLimitChoices(manifest: Manifest, earlier: VolunteerChoices, now: number): LimitChoice[] {
  const asked = requestedLimits(manifest)
  const { until, untilNote, renewals, renewalsNote, none, times } = messages.review
  const less = (most: number, steps: readonly number[], own = most): number[] =>
    [...new Set([most, own, ...steps])].filter((step) => step <= most).sort((a, b) => b - a)
  const lifetimes = less(
    manifest.lifetime_s * 1000,
    [90 * DAY, 30 * DAY, 7 * DAY, DAY, HOUR],
    earlier.lifetimeMs,
  )
  return [
    ...visibleLimitNames(asked).map((field): LimitChoice => {
      const { steps, show } = CHOICES[field]
      const values = less(asked[field], steps, earlier[field])
      return { field, ...messages.limits[field], options: values.map((one) => [one, show(one)] as const) }
    }),
    {
      field: 'lifetimeMs',
      name: until,
      note: untilNote,
      options: lifetimes.map((value) => [value, moment(now + value)]),
    },
    {
      field: 'maxRenewals',
      name: renewals,
      note: renewalsNote,
      options: less(manifest.max_renewals, [1, 0], earlier.maxRenewals).map((value) => [
        value,
        value === 0 ? none : times(value),
      ]),
    },
  ]
}
