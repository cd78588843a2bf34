import { createControlClient } from '@askee/client'
import { digestOfConsentText } from '@askee/consent'
import { type Fuel, systemRandom } from '@askee/core'
import { compileWatText } from '@askee/sandbox/testing'
import { afterAll, describe, expect, it } from 'vitest'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'
import type { Agent } from '../../../src/index.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())

const MIB = 1024 * 1024
const MBIT_PER_S = 4
/** The burst in bytes that a consent allows before its rate limit applies. */
const BURST = 1.25 * MIB

/** Makes `worker` grant `requester` a consent for scientific work. */
async function grant(worker: Agent, requester: Agent, storageGbMax: number): Promise<string> {
  const client = createControlClient(worker.socket)
  const terms = {
    requester: requester.node,
    purpose: 'a test of lines',
    kinds: ['scientific-compute' as const],
    lifetimeMs: 3_600_000,
    cpuPercentMax: 100,
    ramMbMax: 512,
    storageGbMax,
    bandwidthMbpsMax: MBIT_PER_S,
    maxDurationHours: 1,
    minReputation: 0,
  }
  requester.requester.admission.change(worker.node, { decision: 'approved' })
  const text = await client.consentText(terms)
  return (await client.grant({ ...terms, textDigest: digestOfConsentText(text) })).id
}

describe('a consent between two agents over TCP', () => {
  it('CON-2 limits block transfers in both directions to the consent’s bandwidth', async () => {
    const requester = await mesh.host('requester')
    const worker = await mesh.host('worker', requester.mesh.addresses())
    const consent = await grant(worker, requester, 0.1)
    const client = createControlClient(worker.socket)
    expect((await client.consent(consent)).storage).toEqual({ usedBytes: 0, allowedBytes: 1e8 })
    // Returns the same pseudorandom MiB for any input. The limit counts bytes after compression, so the data must not shrink.
    const module = await compileWatText(
      `(module (import "askee" "output_write" (func $write (param i32 i32)))
         (memory (export "memory") 17 17)
         (func (export "run") (local $offset i32) (local $state i64)
           (loop $fill
             (local.set $state
               (i64.add (i64.mul (local.get $state) (i64.const 6364136223846793005)) (i64.const 1)))
             (i64.store32 (local.get $offset) (i64.shr_u (local.get $state) (i64.const 32)))
             (local.set $offset (i32.add (local.get $offset) (i32.const 4)))
             (br_if $fill (i32.lt_u (local.get $offset) (i32.const ${MIB}))))
           (call $write (i32.const 0) (i32.const ${MIB}))))`,
    )
    const begun = performance.now()
    const campaign = await requester.requester.submit({
      purpose: 'a test of lines',
      kind: 'scientific-compute',
      module,
      inputs: [systemRandom.bytes(MIB), systemRandom.bytes(MIB)],
      resources: { fuel: 100_000_000n as Fuel, memoryBytes: 17 * 65_536, outputBytes: MIB, wallTime: 60_000 },
      f: 0,
      deadline: 600_000,
      minReputation: 0,
    })
    const report = await requester.requester.wait(campaign)
    const elapsedMs = performance.now() - begun
    expect(report.tasks.map(({ result }) => [result?.trap, result?.output.byteLength])).toEqual([
      [null, MIB],
      [null, MIB],
    ])
    // Two inputs go to the worker, and their identical output comes back once.
    const minimumMs = ((3 * MIB - BURST) * 8) / (MBIT_PER_S * 1000)
    expect(elapsedMs).toBeGreaterThan(minimumMs)
    const { storage } = await client.consent(consent)
    expect(storage?.usedBytes).toBeGreaterThan(3 * MIB)
    expect(storage?.usedBytes).toBeLessThan(4 * MIB)
  })
})
