// Generated from en/tray.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/tray.json'

export type TrayMessages = MessagesOf<typeof english, {
  tray: {
    gone: (since: number) => string
    asks: (who: string | number) => string
    thanks: (who: string | number) => string
    thanksWhy: (tasks: number) => string
    news: (who: string | number) => string
    notSaved: (path: string | number) => string
  }
  expiry: {
    trialEnds: (values: { at: number; who: string | number }) => string
    trialEnded: (who: string | number) => string
    expires: (values: { at: number; who: string | number }) => string
    expired: (who: string | number) => string
    continue: (until: number) => string
  }
  prompt: {
    confirmed: (domain: string | number) => string
    checkDomain: (domain: string | number) => string
    denied: (domain: string | number) => string
    agreed: (values: { at: number; who: string | number }) => string
    over: (who: string | number) => string
    left: (time: string | number) => string
    terms: {
      processors: (values: { away: number; here: number; total: number }) => string
      limits: (values: { disk: string | number; memory: string | number; network: string | number }) => string
      duration: (time: string | number) => string
      servers: (servers: string | number) => string
    }
  }
  selfTest: {
    saved: (path: string | number) => string
  }
}>
