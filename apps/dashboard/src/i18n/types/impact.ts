// Generated from en/impact.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/impact.json'

export type ImpactMessages = MessagesOf<typeof english, {
  impact: {
    say: (tasks: number) => string
    ofCap: (values: { cap: string | number; used: string | number }) => string
    range: (values: { least: string | number; most: string | number }) => string
    assumed: (values: { least: string | number; most: string | number }) => string
    tasks: (tasks: number) => string
    time: (time: string | number) => string
    timeHere: (time: string | number) => string
    yours: (tasks: number) => string
    card: {
      helped: (name: string | number) => string
      since: (day: string | number) => string
    }
    thanksForJobs: (values: { jobs: number; tasks: number }) => string
    done: (values: { all: number; done: string | number }) => string
    jobSince: (at: number) => string
    thanksForEarlierJobs: (values: { jobs: number; tasks: number }) => string
  }
}>
