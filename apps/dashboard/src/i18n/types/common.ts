// Generated from en/common.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/common.json'

export type CommonMessages = MessagesOf<typeof english, {
  quoted: (text: string | number) => string
}>
