// Generated from en/practice.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/practice.json'

export type PracticeMessages = MessagesOf<typeof english, {
  practice: {
    atTray: (item: string | number) => string
    tasks: (tasks: number) => string
  }
  hardwareShare: {
    processors: (values: { total: number; used: number }) => string
    memory: (values: { total: number; used: number }) => string
    away: (time: string | number) => string
  }
}>
