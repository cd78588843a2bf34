// Generated from en/status.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/status.json'

export type StatusMessages = MessagesOf<typeof english, {
  reasons: Record<string, string>
  transfers: {
    sentence: (values: { limit: string | number; what: string | number }) => string
    progress: (values: { done: string | number; total: string | number }) => string
    left: (time: string | number) => string
  }
  now: {
    upgraded: (version: string | number) => string
    newVersion: (version: string | number) => string
    notInstalled: (why: string | number) => string
    expiries: {
      consents: (values: { at: number; count: number }) => string
      expiredConsents: (count: number) => string
      invitation: (at: number) => string
      other: (at: number) => string
    }
    helping: (names: string | number) => string
    helpingMany: (many: string | number) => string
    paused: (until: number) => string
    pausedUntilHours: (next: number) => string
    task: (since: number) => string
    used: (time: string | number) => string
    estimate: (percent: string | number) => string
    stalled: (values: { cause: string | number; name: string | number }) => string
  }
  why: {
    next: (at: number) => string
    probably: (at: number) => string
    afterLeaving: (value: number) => string
    since: (at: number) => string
    until: (at: number) => string
    measured: Record<string, ((values: { needed: string | number; now: string | number }) => string)>
    unknown: (code: string | number) => string
    compared: (values: { needed: string | number; now: string | number }) => string
    ofWork: (time: string | number) => string
    program: (now: string | number) => string
    excludedUntil: (at: number) => string
  }
  consents: {
    until: (at: number) => string
    ended: (name: string | number) => string
    endedWhy: (tasks: number) => string
    entry: (index: number) => string
    stoppedAfter: (time: string | number) => string
  }
}>
