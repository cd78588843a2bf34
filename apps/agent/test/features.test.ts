import { ROUTES } from '@askee/client'
import { expect, it } from 'vitest'
import { FEATURES } from '../src/features.ts'

it('ARC-1 each route of the client belongs to one feature of the agent, or to the server itself', () => {
  const served = FEATURES.flatMap(({ routes }) => Object.keys(routes ?? {}))
  expect([...served.filter((name) => name in ROUTES), 'openApi', 'openWindow'].sort()).toEqual(
    Object.keys(ROUTES).sort(),
  )
})
