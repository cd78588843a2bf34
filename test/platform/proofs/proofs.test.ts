import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'

const FACTOR = 549_755_813_881n
const NUMBER = FACTOR * 1_208_925_819_614_629_174_706_189n
const TIMEOUT_MS = 1_200_000
const SPLIT = fileURLToPath(new URL('../../../packages/workloads/build/split.wasm', import.meta.url))

const mesh = new AgentMeshFixture()
let volunteer: RunningAgent
beforeAll(async () => {
  const requester = await mesh.start('requester')
  volunteer = await mesh.start('volunteer', requester.addresses)
  await grantTestConsent(volunteer, requester, { ramMbMax: 1024 })
}, 240_000)
afterAll(() => mesh.stop())

/** Runs the `npm install` command that an error message suggests, as a user would. */
async function install(message: string): Promise<void> {
  const [, folder = '', name = ''] = /npm install --prefix (\S+) (o1js@[\d.]+)/.exec(message) ?? []
  await promisify(execFile)('npm', ['install', '--prefix', folder, name], { cwd: mesh.directory })
}

it(
  'CMP-7 a volunteer proves that it knows the factors of a 119-bit number without revealing them',
  async () => {
    const input = join(mesh.directory, 'number.txt')
    writeFileSync(input, `${NUMBER}\n`)
    const at = ['--data', join(mesh.directory, 'requester')]
    const work = ['--purpose', TEST_CONSENT_PURPOSE, '--kind', 'scientific-compute', '--wall-seconds', '1200']
    const submit = () =>
      askee(['submit', SPLIT, ...at, ...work, '--prove', 'factors', '--input', input, '--wait', '--json'])

    const refused = await submit()
    expect([refused.code, refused.stdout]).toEqual([1, expect.stringContaining('proofs/unavailable')])
    await install(refused.stdout)
    const folder = join(mesh.directory, 'volunteer/proofs')
    await install(refused.stdout.replaceAll(join(mesh.directory, 'requester/proofs'), folder))

    const { code, stdout, stderr } = await submit()
    expect(code, stderr).toBe(0)
    const { id, tasks } = JSON.parse(stdout)
    expect(tasks).toMatchObject([{ state: 'accepted', checked: true, replicas: 1 }])
    const answer = Buffer.from(tasks[0].result.output, 'hex').toString()
    const { number, node } = JSON.parse(answer)
    expect([number, node]).toEqual([String(NUMBER), volunteer.node])

    const file = join(mesh.directory, 'proof.json')
    const verify = (proofText: string) => {
      writeFileSync(file, proofText)
      return askee(['trust', 'verify', file, '--data', join(mesh.directory, 'volunteer'), '--json'])
    }
    expect(JSON.parse((await verify(answer)).stdout)).toMatchObject({ number, node, campaign: id, task: 0 })
    // The proof is bound to the node that made it.
    expect((await verify(answer.replace(node, 'thief'))).stdout).toContain('the proof does not hold')
  },
  TIMEOUT_MS,
)
