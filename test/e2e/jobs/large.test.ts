import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { askee, runAskeeInReusedProcess, startAskee, waitForCommandExit } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const MIB = 1024 * 1024
const mesh = new AgentMeshFixture()
const directory = mkdtempSync(join(tmpdir(), 'askee-large-'))
let modules: CompiledTestModules
let requester: InProcessAgent

beforeAll(async () => {
  modules = await compileModules(['large-result'])
  requester = await mesh.host('requester')
  const worker = await mesh.host('worker', requester.addresses)
  await grantTestConsent(worker, requester)
}, 300_000)
afterAll(async () => {
  await mesh.stop()
  modules.remove()
  rmSync(directory, { recursive: true })
})

const data = (): string[] => ['--data', join(mesh.directory, 'requester')]
const submit = (folder: string, inputs: readonly string[]): string[] => [
  'submit',
  modules.path('large-result'),
  ...data(),
  '--purpose',
  TEST_CONSENT_PURPOSE,
  '--f',
  '0',
  '--wait',
  '--output-dir',
  folder,
  '--input',
  ...inputs,
]

describe('large campaigns', () => {
  it('CMP-9 passes an input file larger than 16 MiB to the task and writes its result to the output folder', async () => {
    const content = Buffer.alloc(20 * MIB + 5, 1)
    content.write('last', content.length - 4)
    const folder = join(directory, 'one')
    const finished = await runAskeeInReusedProcess(submit(folder, [modules.file('20 MiB', content)]))
    expect(finished.code, finished.stderr).toBe(0)
    const result = readFileSync(join(folder, '0.out'))
    expect([result.length, result.readUInt32LE(0), result.toString('latin1', 4, 8)]).toEqual([
      MIB,
      content.length,
      'last',
    ])
    const again = await runAskeeInReusedProcess(submit(folder, [modules.file('other', Buffer.alloc(9))]))
    expect([again.code, again.stderr]).toEqual([
      2,
      expect.stringMatching(/holds results of job .*Nothing was sent/),
    ])
    expect(await requester.client.campaigns()).toHaveLength(1)
  })

  it('CMP-9 writes each result as soon as it is accepted, and askee results writes the rest after an interruption', async () => {
    const folder = join(directory, 'many')
    const inputs = Array.from({ length: 6 }, (_, i) => modules.file(`in ${i}`, Buffer.alloc(4 + i, i)))
    const first = startAskee(submit(folder, inputs))
    await waitForCondition('a first result', async () => existsSync(join(folder, '0.out')), 200)
    const [campaign] = await requester.client.campaigns()
    first.kill('SIGKILL')
    await waitForCommandExit(first)
    const there = readdirSync(folder).filter((name) => /^\d+\.out$/.test(name))
    for (const name of there) expect(readFileSync(join(folder, name))).toHaveLength(MIB)
    const finished = await askee(['results', campaign!.id, ...data(), '--output-dir', folder, '--json'])
    expect(finished.code, finished.stderr).toBe(0)
    for (const i of inputs.keys()) expect(readFileSync(join(folder, `${i}.out`)).readUInt32LE(0)).toBe(4 + i)
    const view = JSON.parse(finished.stdout) as { tasks: { index: number; result: { output: string } }[] }
    const output = readFileSync(join(folder, '5.out')).toString('hex')
    expect(view.tasks.map(({ index }) => index)).toEqual([...inputs.keys()])
    expect(view.tasks[5]?.result.output === output).toBe(true)
    // The route of earlier releases returns the same results.
    const whole = await requester.client.campaign(campaign!.id)
    expect(Buffer.from(whole.tasks[5]!.result!.output, 'base64').toString('hex') === output).toBe(true)
  })
})
