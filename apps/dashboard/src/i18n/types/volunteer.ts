// Generated from en/volunteer.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/volunteer.json'

export type VolunteerMessages = MessagesOf<typeof english, {
  help: {
    found: (words: string | number) => string
    nothing: (words: string | number) => string
  }
  gone: {
    say: (since: number) => string
  }
  timeline: {
    waits: Record<string, string>
  }
  days: [string, string, string, string, string, string, string]
  rules: {
    say: (hours: number) => string
    lastWeek: (values: { allowed: string | number; ran: string | number }) => string
    hour: (values: { day: string | number; hour: string | number; isCut: string | boolean }) => string
    share: (percent: number) => string
    minutes: (value: number) => string
    unmeasured: (rule: string | number) => string
    contradictions: Record<string, string>
    onBatteryAbove: (percent: number) => string
    overridden: (until: number) => string
  }
}>
