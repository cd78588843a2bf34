// Generated from en/pairing.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/pairing.json'

export type PairingMessages = MessagesOf<typeof english, {
  pairing: {
    where: (action: string | number) => string
    asks: (name: string | number) => string
    secret: (at: number) => string
    agree: (name: string | number) => string
    joined: (name: string | number) => string
    atOnce: (action: string | number) => string
    faults: Record<string, string>
  }
}>
