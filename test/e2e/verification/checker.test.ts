import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'

const NUMBER = 10_000_019n * 10_000_000_019n
const mesh = new AgentMeshFixture()
let requester: InProcessAgent
beforeAll(async () => {
  requester = await mesh.host('requester')
  await grantTestConsent(await mesh.host('volunteer', requester.addresses), requester)
})
afterAll(() => mesh.stop())

function built(name: string): string {
  return fileURLToPath(new URL(`../../../packages/workloads/build/${name}.wasm`, import.meta.url))
}

it('CMP-7 askee submit --check accepts the result of a single volunteer and reports it as checked', async () => {
  const input = join(mesh.directory, 'number.bin')
  const bytes = Buffer.alloc(8)
  bytes.writeBigUInt64LE(NUMBER)
  writeFileSync(input, bytes)
  const at = ['--data', join(mesh.directory, 'requester')]
  const work = ['--purpose', TEST_CONSENT_PURPOSE, '--kind', 'scientific-compute', '--wall-seconds', '60']
  const checked = ['--input', input, '--check', built('check-factors'), '--wait', '--json']
  const { code, stdout, stderr } = await runAskeeInReusedProcess([
    'submit',
    built('factors'),
    ...at,
    ...work,
    ...checked,
  ])
  expect(code, stderr).toBe(0)
  const { id, assurance, tasks } = JSON.parse(stdout)
  expect(assurance).toBe('checked')
  expect(tasks).toMatchObject([
    { checked: true, replicas: 1, result: { output: Buffer.from('10000019').toString('hex') } },
  ])
  expect((await runAskeeInReusedProcess(['results', id, ...at])).stdout).toMatch(/^ *0 +checked /m)
})

it('CMP-7 askee run --check writes the results that the checker accepted', async () => {
  const input = join(mesh.directory, 'number.bin')
  const at = ['--data', join(mesh.directory, 'requester')]
  const work = ['--purpose', TEST_CONSENT_PURPOSE, '--kind', 'scientific-compute', '--wall-seconds', '60']
  const checked = ['--each', input, '--check', built('check-factors')]
  const { code, stdout, stderr } = await askee(['run', built('factors'), ...at, ...work, ...checked])
  expect(code, stderr).toBe(0)
  expect(stdout).toBe('10000019')
  const { client } = requester
  const [last] = await client.campaigns()
  expect((await client.overview(last?.id ?? '')).tasks).toMatchObject([{ checked: true, replicas: 1 }])
})
