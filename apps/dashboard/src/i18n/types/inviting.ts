// Generated from en/inviting.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/inviting.json'

export type InvitingMessages = MessagesOf<typeof english, {
  inviting: {
    asks: (name: string | number) => string
    upload: (url: string | number) => string
    usedUp: (purpose: string | number) => string
  }
}>
