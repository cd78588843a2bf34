// Generated from en/facts.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/facts.json'

export type FactsMessages = MessagesOf<typeof english, {
  facts: {
    agreed: (others: number) => string
    voteNote: (project: string | number) => string
    rated: (values: { project: string | number; reputation: string | number; zone: string | number }) => string
    excluded: (values: { project: string | number; zone: string | number }) => string
    unrated: (project: string | number) => string
    unsupported: (project: string | number) => string
    held: (values: { first: string | number; others: number }) => string
    needsCode: (held: string | number) => string
    presenceNote: (minutes: number) => string
    lastInput: (time: string | number) => string
    awayFrom: (time: string | number) => string
    share: (percent: number) => string
    layers: (layers: number) => string
  }
}>
