import { createHash, randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import type { CampaignSubmission } from '@askee/client'
import { assembleSharedData } from '@askee/sandbox'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const MIB = 1024 * 1024
const mesh = new AgentMeshFixture()
let requester: InProcessAgent
let modules: CompiledTestModules

beforeAll(async () => {
  modules = await compileModules(['shared-word', 'sized-result'])
  requester = await mesh.host('requester')
  const worker = await mesh.host('worker', requester.addresses, { executor: 'portable' })
  await grantTestConsent(worker, requester, { bandwidthMbpsMax: 200 })
})
afterAll(async () => {
  await mesh.stop()
  modules.remove()
})

/** Runs one task whose input is this number, and returns its output. */
async function outputOf(
  name: string,
  input: number,
  more: Partial<CampaignSubmission> = {},
): Promise<Buffer> {
  const { client } = requester
  const { id } = await client.submit({
    purpose: TEST_CONSENT_PURPOSE,
    kind: 'scientific-compute',
    module: await client.putBlock(readFileSync(modules.path(name))),
    inputs: [{ base64: Buffer.from(Uint32Array.of(input, 0).buffer).toString('base64') }],
    resources: { fuel: '1000000000', memoryBytes: MIB, outputBytes: 1024 * MIB, wallTimeMs: 60_000 },
    f: 0,
    deadlineMs: 300_000,
    minReputation: 0,
    ...more,
  })
  for await (const result of client.results(id)) {
    if (result.type !== 'accepted') continue
    const output = Buffer.concat(await Array.fromAsync(await client.output(id, result.digest)))
    expect(createHash('sha256').update(output).digest('hex')).toBe(result.digest)
    return output
  }
  throw new Error('the task has no result')
}

describe('large data between agents', () => {
  it('CMP-11 gives a task the shared data that the researcher uploaded', async () => {
    const bytes = randomBytes(5 * MIB + 3)
    const shared = await requester.client.putShared(assembleSharedData(bytes.length, [{ offset: 0, bytes }]))
    expect(await requester.client.blockSize(shared.digest)).toBe(6 * 32)
    expect(await outputOf('shared-word', 4 * MIB - 3, { shared })).toEqual(
      bytes.subarray(4 * MIB - 3, 4 * MIB + 5),
    )
  })

  it('CMP-11 refuses shared data above the storage limit without reading all of it', async () => {
    await expect(requester.client.putShared(assembleSharedData(12e9, []))).rejects.toThrow('--storage-gb')
  })

  it('CMP-9 delivers an output above 16 MiB', async () => {
    expect((await outputOf('sized-result', 17)).length).toBe(17 * MIB)
  })
})
