// Generated from en/alarms.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/alarms.json'

export type AlarmsMessages = MessagesOf<typeof english, {
  alarms: {
    say: (count: number) => string
    noticed: (at: number) => string
    more: (count: number) => string
    kinds: {
      'project-impostor': {
        title: (name: string | number) => string
      }
      'volunteer-impostor': {
        title: (name: string | number) => string
      }
      'partner-identity': {
        title: (name: string | number) => string
      }
      'suspicion-report': {
        title: (name: string | number) => string
      }
      demotion: {
        title: (name: string | number) => string
      }
      unknown: {
        title: (name: string | number) => string
      }
    }
  }
}>
