import { assessMachine } from '@askee/agent/fleet'
import { describe, expect, it } from 'vitest'
import { formatMachines, summarizeMachines } from '../src/commands/fleet/overview.ts'
import { formatPolicy } from '../src/commands/fleet/policy.ts'
import { withLocalQuotes } from './quotes.ts'

const report = { host: 'lab-1', version: '0.7.0', problems: [], policy: 3 }

describe('the output of askee fleet', () => {
  it('OPS-1 CLI-1 shows why a machine is not working, except for a machine that was removed from the fleet', () => {
    const machine = { node: '12D3KooWabcdefgh', joined: 0, seen: 0 }
    const waiting = { ...report, state: 'waiting', reason: 'rules/hours' }
    const rows = formatMachines(
      [
        { ...machine, report: waiting, removed: false },
        { ...machine, report: waiting, removed: true },
        { ...machine, report: null, seen: null, removed: false },
      ].map((one) => assessMachine(one, undefined, 0)),
    ).split('\n')
    expect(rows[2]).toMatch(/^lab-1 .* waiting +rules\/hours +3/)
    expect(rows[3]).toMatch(/^lab-1 .* removed +3/)
    expect(rows[4]).toMatch(/ never .* offline +0/)
  })

  it('OPS-1 does not count a silent machine as working, and names those with an outdated policy', () => {
    const policy = { number: 3, at: 7, rules: null, invitations: [], peers: [] }
    const machine = (node: string, seen: number, policyAt: number) =>
      assessMachine(
        {
          node,
          joined: 0,
          seen,
          removed: false,
          report: { ...report, state: 'working', reason: null, policyAt },
        },
        policy,
        600_000,
      )
    expect(
      summarizeMachines([machine('a', 0, 7), machine('b', 590_000, 7), machine('c', 590_000, 6)]),
    ).toEqual([
      'lab-1 (c): It has not received policy 3.',
      '3 computers: 2 working, 1 offline; 1 departs from the policy',
    ])
  })

  it('OPS-1 CLI-1 prints a policy as the options that would recreate it', () => {
    const policy = { number: 3, at: 0, peers: ['/ip4/127.0.0.1/tcp/1'] }
    const rules = 'metered: work\naway: \x1b[31mfull\n'
    const link = 'askee://join/1/x?peer=a&b'
    expect(formatPolicy({ ...policy, rules, invitations: [link] }).slice(1)).toEqual([
      withLocalQuotes(`--invitation '${link}'`),
      '--peer /ip4/127.0.0.1/tcp/1',
      '--rules, a file with:',
      'metered: work',
      'away: \\u{1b}[31mfull',
    ])
    expect(formatPolicy({ ...policy, rules: null, invitations: [] })[1]).toBe('--nobody')
  })
})
