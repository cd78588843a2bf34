import type { NodeStatusView } from '@askee/client'
import { expect, it } from 'vitest'
import { resolveAgentLaunchSettings } from '../src/agent/program.ts'
import { findOptionProblem } from '../src/options.ts'

const stopped = { status: () => Promise.reject(new Error('no agent')) }

it.each([
  '--hidden --data folder',
  '-- askee://join/1/A',
  '--no-sandbox --ozone-platform=x11 -psn_0_1',
  '--bootstrap a',
])('NET-9 the app accepts %s', async (line) =>
  expect(await findOptionProblem(line.split(' '), stopped)).toBeUndefined(),
)

it.each([
  ['--network local', 'Unknown option --network'],
  ['--no-mdns', 'Unknown option --no-mdns'],
  ['--data=folder', 'Unknown option --data=folder'],
  ['--data --hidden', '--data needs a value'],
  ['--bootstrap', '--bootstrap needs a value'],
])('NET-9 the app refuses %s', async (line, problem) => {
  expect(await findOptionProblem(line.split(' '), stopped)).toContain(problem)
})

it('NET-9 the app passes --bootstrap to its agent', () => {
  const args = ['--bootstrap', 'a', '--bootstrap', 'b']
  expect(resolveAgentLaunchSettings('', ['--hidden', ...args]).options).toEqual(args)
})

it('NET-9 the app refuses a --bootstrap that the running agent lacks', async () => {
  const running = { status: async () => ({ firstPeers: [{ address: 'a' }] }) as NodeStatusView }
  expect(await findOptionProblem(['--bootstrap', 'a'], running)).toBeUndefined()
  expect(await findOptionProblem(['--bootstrap', 'b'], running)).toContain('already running')
})
