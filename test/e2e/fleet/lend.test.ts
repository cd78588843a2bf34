import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { Agent, JobEvent, JobOptions } from '../../../apps/cli/bin/api.js'
import { connect } from '../../../apps/cli/src/api.ts'
import { createClient } from '../../../apps/cli/src/commands/client.ts'
import {
  ASKEE_BIN_PATH,
  askee,
  type FinishedCommand,
  runAskeeAndInterrupt,
  waitForCommandExit,
} from '../../fixtures/askee.ts'
import { writeJobProgram } from '../../fixtures/job-program.ts'
import { AgentMeshFixture, type InProcessAgent, waitForCondition } from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
const at = (name: string): string => join(mesh.directory, name)
const TIMEOUT = 120_000
const LEND = ['lend', at('site.txt'), '--slots', '1', '--name', 'rack 7']
const env = { TMPDIR: at('tmp'), ASKEE_CACHE: at('cache') }
let researcher: InProcessAgent
let agent: Agent
let terms: string
let node: { stop(): Promise<FinishedCommand> }

const run = (words: string[], options?: JobOptions) =>
  agent.run(at('job.wasm'), { sweep: { word: words }, args: ['{word}'], ...options })
const newestState = async () => (await researcher.client.campaigns())[0]?.state

beforeAll(async () => {
  researcher = await mesh.host('researcher')
  agent = await connect({ data: at('researcher') })
  mkdirSync(at('tmp'))
  await writeJobProgram(at('job.wasm'))
  const invite = [
    'invite',
    'create',
    '--data',
    at('researcher'),
    '--site',
    'campus',
    '--own',
    '--purpose',
    'tests',
  ]
  writeFileSync(at('site.txt'), (await askee(invite)).stdout)
}, TIMEOUT)
afterAll(async () => {
  await node?.stop()
  await mesh.stop()
})

describe('a borrowed node and the TypeScript API', { timeout: TIMEOUT }, () => {
  it('CLI-2 reports why a job waits, and cancels it when the loop is left', async () => {
    for await (const event of run(['a', 'c'])) {
      if (event.type !== 'progress' || event.stalled === undefined) continue
      expect(event).toEqual({ type: 'progress', done: 0, total: 2, stalled: 'no-volunteers' })
      expect((await askee(['jobs', 'waiting', '--data', at('researcher')])).stdout).toBe('2\n')
      break
    }
    expect(await newestState()).toBe('cancelled')
  })

  it('OPS-5 askee run names the site that it waits for', async () => {
    const args = ['run', at('job.wasm'), '--data', at('researcher'), '--sweep', 'n=1', '--', '{n}']
    const { stderr } = await runAskeeAndInterrupt(args, 'Still waiting')
    expect(stderr).toContain('No node of the site campus has offered')
  })

  it('OPS-5 joins only under accepted terms, as a part of its site', async () => {
    const refused = await askee(LEND, env)
    expect(refused.code).not.toBe(0)
    terms = /--accept-terms (\w{64})/.exec(refused.stderr)?.[1] ?? ''
    const child = spawn(process.execPath, [ASKEE_BIN_PATH, ...LEND, '--accept-terms', terms], {
      env: { ...process.env, ...env },
    })
    const exit = waitForCommandExit(child)
    node = {
      stop() {
        child.kill('SIGTERM')
        return exit
      },
    }
    await expect
      .poll(agent.volunteers, { timeout: TIMEOUT })
      .toMatchObject([{ label: 'campus', siteNodes: 1 }])
  })

  it.runIf(process.platform === 'linux')(
    "CMP-22 presents its host's name in a form that the project accepts",
    async () => {
      const [folder = ''] = readdirSync(at('tmp'))
      const client = createClient({ control: join(at('tmp'), folder, 'control.sock') })
      expect(await client.participation()).toMatchObject({ name: 'rack-7' })
    },
  )

  it('CLI-2 yields each result and failure once, also when it resumes', async () => {
    for (const _ of ['first', 'resumed']) {
      const events: JobEvent[] = await Array.fromAsync(run(['a', 'f'], { outputDir: at('out') }))
      const results = events.filter((event) => event.type === 'result').sort((a, b) => a.index - b.index)
      expect(
        results.map(({ parameters, failure, stdout }) => [
          parameters.word,
          failure,
          `${Buffer.from(stdout)}`,
        ]),
      ).toEqual([
        ['a', null, 'a'],
        ['f', 'exit code 3', 'f'],
      ])
      expect(events.findLast(({ type }) => type === 'progress')).toMatchObject({ done: 2, total: 2 })
    }
  })

  it.each([
    ['its signal is aborted', (abort: AbortController) => abort.abort(new Error('enough')), /enough/],
    [
      'somebody cancels it',
      async () => researcher.client.cancelled((await researcher.client.campaigns())[0]!.id, 'test'),
      /without 1 of/,
    ],
  ])('CLI-2 throws when %s', async (_, stop, message) => {
    const abort = new AbortController()
    const rejected = expect(Array.fromAsync(run(['loop'], { signal: abort.signal }))).rejects.toThrow(message)
    await waitForCondition(
      'a task',
      async () => (await newestState()) === 'running' && (await agent.volunteers())[0]?.busyCpus === 1,
    )
    await stop(abort)
    await rejected
    expect(await newestState()).toBe('cancelled')
  })

  it.skipIf(process.platform === 'win32')('OPS-5 leaves no file when it is evicted', async () => {
    expect(await node.stop()).toMatchObject({ code: 0, stderr: expect.stringContaining(': evicted') })
    expect(readdirSync(at('tmp'))).toEqual([])
    await expect.poll(agent.volunteers).toMatchObject([{ state: 'offline', cpus: 0, siteNodes: 0 }])
  })

  it.runIf(process.platform === 'linux')(
    "OPS-5 stops at its scheduler's warning, with the chosen exit code",
    async () => {
      const options = [
        '--accept-terms',
        terms,
        '--time',
        '4:00:00',
        '--evicted-exit-code',
        '143',
        '--no-cache',
      ]
      const child = spawn(process.execPath, ['--disable-sigusr1', ASKEE_BIN_PATH, ...LEND, ...options], {
        env: { ...process.env, ...env, ASKEE_CACHE: at('unused') },
      })
      onTestFinished(() => void child.kill())
      const exit = waitForCommandExit(child)
      await expect.poll(agent.volunteers, { timeout: TIMEOUT }).toMatchObject([{ siteNodes: 1 }])
      child.kill('SIGUSR1')
      expect(await exit).toMatchObject({ code: 143, stderr: expect.stringMatching(/for 3h5.*: evicted/s) })
      expect(existsSync(at('unused'))).toBe(false)
    },
  )
})
