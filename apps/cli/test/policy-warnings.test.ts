import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createFleetPolicyCommand } from '../src/commands/fleet/policy.ts'
import { printNote } from '../src/terminal/output.ts'

vi.mock('../src/terminal/output.ts')
vi.mock('@askee/agent/fleet', () => ({
  openFleetFolder: () => ({ policy: () => undefined }),
  publishPolicy: async () => ({ number: 1 }),
}))

/** Signs a fleet's first policy with these rules, and returns the warnings. */
async function sign(rules: string, ...options: string[]): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'askee-policy-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'rules')
  writeFileSync(file, rules)
  vi.mocked(printNote).mockClear()
  await createFleetPolicyCommand().parseAsync([folder, '--rules', file, '--json', ...options], {
    from: 'user',
  })
  return vi.mocked(printNote).mock.calls.join('\n')
}

it.each(['', '\uFEFF \r\n', '# metered: work\n'])('OPS-1 warns of the empty rules file %j', async (rules) => {
  expect(await sign(rules, '--nobody')).toContain('the rules file is empty')
})

it('OPS-1 warns of a policy without an invitation, unless --nobody asks for one', async () => {
  expect(await sign('metered: work')).toContain('the computers work for nobody')
  expect(await sign('metered: work', '--nobody')).toBe('')
})
