// Generated from en/history.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/history.json'

export type HistoryMessages = MessagesOf<typeof english, {
  jobHistory: {
    last: (span: string | number) => string
    total: (machines: number) => string
    page: (values: { all: number; first: number; last: number }) => string
    peak: (peak: number) => string
    between: (values: { from: string | number; to: string | number }) => string
    ongoing: (span: string | number) => string
    gaps: {
      dropped: (moment: string | number) => string
      restarted: (moment: string | number) => string
    }
  }
}>
