// Generated from en/page.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../../../i18n/catalog.ts'
import type english from '../en/page.json'

export type PageMessages = MessagesOf<typeof english, {
  page: {
    asks: (name: string | number) => string
    confirmed: (domain: string | number) => string
    terms: {
      limits: (values: { disk: string | number; memory: string | number }) => string
      duration: (span: string | number) => string
      validUntil: (day: string | number) => string
    }
  }
  tab: {
    question: (name: string | number) => string
    outOf: (values: { part: number; whole: number }) => string
    endsSoon: (moment: string | number) => string
    again: (span: string | number) => string
    download: (size: string | number) => string
    task: (number: number) => string
    working: [(name: string | number) => string, string]
    asksDownload: [(size: string | number) => string, string]
    failures: Record<string, [string, string]>
  }
}>
