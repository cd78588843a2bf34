/** Runs each program that starts a simulated agent, up to the call of `startAgent`. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { type AgentInit, startAgent } from '@askee/agent'
import { DEFAULT_RUN_OPTIONS } from '@askee/jobs'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { createAgentCommand } from '../src/commands/agent/agent.ts'
import { createSimulateCommand } from '../src/commands/simulate.ts'
import { Neighborhood } from '../src/simulate/design/lost-computer.ts'
import { SimulatedFleet } from '../src/simulate/fleet.ts'

const { setup, spawn } = vi.hoisted(() => ({
  setup: { directory: '', nodeKey: '', executor: 'best', logLevel: 'error' },
  spawn: vi.fn((_program: string, _args: string[]) => ({})),
}))
vi.mock('@askee/agent', async (original) => ({ ...(await original()), startAgent: vi.fn() }))
vi.mock('node:child_process', async (original) => ({ ...(await original()), spawn }))
// The programs receive their setup as their parent's first message.
vi.mock('node:events', async (original) => ({
  ...(await original()),
  once: async (_: unknown, name: string) => (name === 'message' ? [setup] : new Promise(() => {})),
}))

/** What the manual's section "What is real, and what is scripted?" declares for every agent. */
const DECLARED = { listen: ['/ip4/127.0.0.1/tcp/0'], localDiscovery: 'off', slots: 1 }
/** Paths, logging and the command line as `askee status` shows it, which do not change what an agent does in the mesh. */
const INCIDENTAL =
  /^(dataDirectory|controlSocket|inputWatcher|practiceProgram|simulator|updater|logLevel|options)$/

/** Returns the options of the first agent that `start` starts. That agent never becomes ready. */
function captureOptions(start: () => Promise<unknown>): Promise<Record<string, unknown>> {
  return new Promise((resolve, reject) => {
    vi.mocked(startAgent).mockImplementationOnce((init: AgentInit) => {
      resolve({ announce: [], behavior: 'watch', ...init })
      return new Promise(() => {})
    })
    start().catch(reject)
  })
}

const runAgentCommand = (args: string[]) => createAgentCommand().parseAsync(args, { from: 'user' })

/** Returns the arguments with which a fleet starts an agent, after the program's path. */
async function captureArguments(faults: 'liar'[]): Promise<string[]> {
  const fleet = await SimulatedFleet.create()
  await fleet.launch({ name: 'worker', faults, seed: 1, executor: 'best' }).catch(() => undefined)
  rmSync(fleet.directory, { recursive: true })
  return spawn.mock.lastCall?.[1].slice(2) ?? []
}

let defaults: Record<string, unknown>
beforeAll(async () => {
  setup.directory = mkdtempSync(join(tmpdir(), 'askee-defaults-'))
  vi.stubEnv('ASKEE_UNATTENDED', '')
  defaults = await captureOptions(() => runAgentCommand([]))
})
afterAll(() => rmSync(setup.directory, { recursive: true }))

it.each<[string, () => Promise<unknown>, Partial<AgentInit>]>([
  ['a machine of the design scenario', () => import('../src/simulate/design/machine/main.ts'), {}],
  [
    'a computer of the recovery step',
    () => new Neighborhood(setup.directory).start('lost'),
    { signals: 'none', executor: 'portable' },
  ],
  [
    'an honest worker',
    async () => runAgentCommand((await captureArguments([])).slice(1)),
    { signals: 'none' },
  ],
  [
    'a faulty worker',
    async () => {
      process.argv = [process.execPath, 'faulty-agent.js', ...(await captureArguments(['liar']))]
      await import('../src/simulate/faults/main.ts')
    },
    { signals: 'none' },
  ],
  ['the practice project', () => import('../src/practice/main.ts'), { signals: 'none' }],
])("SIM-6 %s has a user's options, except for the declared ones", async (_, start, declared) => {
  const options = await captureOptions(start)
  const differences = Object.keys({ ...defaults, ...options })
    .filter((name) => !INCIDENTAL.test(name) && !isDeepStrictEqual(options[name], defaults[name]))
    .map((name) => [name, options[name]])
  expect(Object.fromEntries(differences)).toEqual({ ...DECLARED, ...declared })
})

it('SIM-6 the simulation verifies results as askee run does by default', () => {
  expect(createSimulateCommand().opts().assurance).toBe(DEFAULT_RUN_OPTIONS.assurance)
})
