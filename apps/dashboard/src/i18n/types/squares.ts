// Generated from en/squares.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/squares.json'

export type SquaresMessages = MessagesOf<typeof english, {
  squares: {
    scale: (tasks: number) => string
    range: (values: { first: number; last: number }) => string
  }
}>
