import { expect, it } from 'vitest'
import { formatSuspendedConsents } from '../src/commands/agent/status.ts'
import { formatResumeInstructions } from '../src/commands/recovery/restore.ts'
import { withInheritedOptions } from '../src/terminal/hints.ts'

const ids = Array.from({ length: 10 }, (_, i) => `${i}`.repeat(32))

it('REC-1 CON-5 askee recovery restore and askee status print the resume command for each suspended consent', () => {
  expect(formatResumeInstructions([])).toEqual([])
  const restored = formatResumeInstructions(ids)
  expect(restored[0]).toContain('10 consents are suspended')
  expect(restored.slice(1, 3)).toEqual(['  askee consent resume 00000000', '  askee consent resume 11111111'])
  expect(restored.at(-1)).toContain('askee consent list')

  const consents = ids.map((id) => ({ id, requester: '12D3KooWabc', purpose: 'counting\nreefs' }))
  const [first] = formatSuspendedConsents(consents)
  expect(withInheritedOptions(first ?? '', ['--data', '/a b'])).toMatch(
    /00000000 {2}suspended for .*"counting\\u\{a\}reefs": askee consent resume --data (['"])\/a b\1 00000000$/,
  )
  expect(formatSuspendedConsents(consents).at(-1)).toContain('and 2 more')
})
