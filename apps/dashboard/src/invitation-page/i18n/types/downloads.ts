// Generated from en/downloads.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../../../i18n/catalog.ts'
import type english from '../en/downloads.json'

export type DownloadsMessages = MessagesOf<typeof english, {
  downloads: {
    download: (system: string | number) => string
    downloadFile: (name: string | number) => string
    noApp: (system: string | number) => string
  }
}>
