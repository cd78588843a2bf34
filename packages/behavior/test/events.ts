import { seededRandom } from '@askee/core/testing'
import type { BehavioralEvent } from '../src/monitor/index.ts'

export const MINUTE = 60_000
export const DAY = 24 * 60 * MINUTE
export const START_TIME = Date.UTC(2026, 0, 5)

/** A site's event rate, and the relative frequency of each event type. */
export interface TrafficPattern {
  readonly perMinute: number
  readonly types: Readonly<Record<string, number>>
}

export const SHOP_TRAFFIC: TrafficPattern = {
  perMinute: 8,
  types: { page_view: 80, login: 10, login_failed: 4, comment: 6 },
}

/** Generates events between `from` and `to` with Poisson arrivals, following a time-varying pattern. */
export function generateEvents(
  agent: string,
  from: number,
  to: number,
  patternAt: (at: number) => TrafficPattern,
  seed = 1,
): BehavioralEvent[] {
  const random = seededRandom(seed)
  const share = (): number => (random.below(2 ** 32) + 1) / 2 ** 32
  const events: BehavioralEvent[] = []
  for (let at = from; ;) {
    at += (-Math.log(share()) / patternAt(at).perMinute) * MINUTE
    if (at >= to) return events
    const { types } = patternAt(at)
    let left = share() * Object.values(types).reduce((sum, weight) => sum + weight, 0)
    const type =
      Object.entries(types).find(([, weight]) => {
        left -= weight
        return left <= 0
      })?.[0] ?? 'page_view'
    events.push({ agent, type, at, failed: type.endsWith('failed') })
  }
}

export const PASSWORD_GUESSING: TrafficPattern = { perMinute: 100, types: { login_failed: 1 } }

export function toJsonLines(events: readonly BehavioralEvent[]): string {
  return events
    .map(({ agent, type, at }) => `${JSON.stringify({ source: agent, type, timestamp: Math.floor(at) })}\n`)
    .join('')
}
