// Generated from en/join.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/join.json'

export type JoinMessages = MessagesOf<typeof english, {
  join: {
    faults: Record<string, [string, string]>
  }
  review: {
    times: (value: number) => string
    atLeast: (points: number) => string
    asked: (value: string | number) => string
  }
}>
