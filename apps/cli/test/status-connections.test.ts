import { expect, it } from 'vitest'
import { formatConnections } from '../src/commands/agent/status.ts'

const connections = { open: 80, limit: 80, limitedBy: 'option', remedy: 'Raise --max-connections.' }

it('NET-7 askee status warns, with the remedy, once the node has turned peers away', () => {
  expect(formatConnections({ connections: { ...connections, refused: 0, lastRefusedAt: null } })).toEqual([
    'peers     80 of at most 80',
  ])
  expect(formatConnections({ connections: { ...connections, refused: 40, lastRefusedAt: 0 } })).toEqual([
    'peers     80 of at most 80',
    'FULL      this computer turned peers away 40 times, last at 1970-01-01 00:00 UTC',
    '          Raise --max-connections.',
  ])
})
