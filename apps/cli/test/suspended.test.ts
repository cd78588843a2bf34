import { expect, it } from 'vitest'
import { suspendedLines } from '../src/commands/recovery/restore.ts'
import { suspendedLines as statusLines } from '../src/commands/status.ts'
import { withAgentNamed } from '../src/terminal/hints.ts'

const ids = Array.from({ length: 10 }, (_, i) => `${i}`.repeat(32))

it('REC-1 CON-5 askee recovery restore and askee status print the resume command for each suspended consent', () => {
  expect(suspendedLines([])).toEqual([])
  const restored = suspendedLines(ids)
  expect(restored[0]).toContain('10 consents are suspended')
  expect(restored.slice(1, 3)).toEqual(['  askee consent resume 00000000', '  askee consent resume 11111111'])
  expect(restored.at(-1)).toContain('askee consent list')

  const consents = ids.map((id) => ({ id, requester: '12D3KooWabc', purpose: 'counting\nreefs' }))
  const [first] = statusLines(consents)
  expect(withAgentNamed(first ?? '', ['--data', '/a b'])).toMatch(
    /00000000 {2}suspended for .*"counting\\u\{a\}reefs": askee consent resume --data '\/a b' 00000000$/,
  )
  expect(statusLines(consents).at(-1)).toContain('and 2 more')
})
