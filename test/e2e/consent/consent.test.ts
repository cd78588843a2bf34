import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const mesh = new AgentMeshFixture()
let modules: CompiledTestModules
let requester: InProcessAgent
let worker: RunningAgent
beforeAll(async () => {
  modules = await compileModules(['endless'])
  requester = await mesh.host('requester')
  worker = await mesh.start('worker', requester.addresses)
})
afterAll(async () => {
  await mesh.stop()
  modules.remove()
})

describe('askee consent', () => {
  it('CON-3 grants a consent with narrower terms than requested, then renews, suspends and revokes it', async () => {
    const data = ['--data', join(mesh.directory, 'worker')]
    const consent = (...args: string[]) => runAskeeInReusedProcess(['consent', ...args, ...data])
    const json = async (...args: string[]) => JSON.parse((await consent(...args, '--json')).stdout)

    const offered = [
      '--purpose',
      'folding proteins',
      '--ram-mb',
      '512',
      '--name',
      'Lab',
      '--kinds',
      'data-processing',
    ]
    const offer = await askee(['consent', 'offer', '--data', join(mesh.directory, 'requester'), ...offered])
    const file = join(mesh.directory, 'manifest.jwt')
    writeFileSync(file, offer.stdout)
    const narrowed = ['grant', '--manifest', file, '--ram-mb', '128', '--cpu-percent', '10']
    const unasked = await consent(...narrowed)
    expect(unasked.code).toBe(5)
    for (const expected of [requester.node, 'Lab', 'folding proteins', '128 MiB', '10 %', 'IP address']) {
      expect(unasked.stderr).toContain(expected)
    }
    const hash = /Hash of these terms: ([0-9a-f]{64})/.exec(unasked.stderr)?.[1] as string
    // Different choices for the same manifest give different terms, and so a different hash.
    expect((await consent('grant', '--manifest', file, '--accept-terms', hash)).code).toBe(5)
    const granting = await askee(['consent', ...narrowed, '--accept-terms', hash, ...data, '--json'])
    const granted = JSON.parse(granting.stdout)
    expect(granted).toMatchObject({
      phase: 'granted',
      live: true,
      requester: requester.node,
      textDigest: hash,
    })
    const id = granted.id as string

    const same = await consent('grant', '--manifest', file)
    expect(same.stderr).toContain(`Hash of these terms: ${hash}`)
    expect(same.stderr).toContain('as you last chose: --cpu-percent 10 --ram-mb 128.')
    const wider = await consent('grant', '--manifest', file, '--ram-mb', '512')
    expect(wider.stderr).toContain('MORE than you last chose: ram_mb_max: 128 → 512')
    expect(wider.stderr).toContain('These terms replace what you allow this project now.')
    expect(await json('show', id.slice(0, 8))).toMatchObject({
      id,
      limits: { ramMbMax: 128, cpuPercentMax: 10 },
    })
    expect((await consent('renew', id, '--ram-mb', '64')).code).toBe(0)
    expect(await json('list')).toMatchObject([{ id, phase: 'renewed', limits: { ramMbMax: 64 } }])
    expect((await consent('verify', id)).code).toBe(0)
    expect(await json('suspend', id, '--reason', 'a game')).toMatchObject({ phase: 'suspended', live: false })
    expect(await json('verify', id)).toMatchObject({ valid: false, code: 'consent/suspended' })
    expect(await json('resume', id)).toMatchObject({ live: true })
    expect(await json('revoke', id, '--reason', 'sold it')).toMatchObject({
      consents: [{ phase: 'revoked' }],
    })
    expect(await json('verify', id)).toMatchObject({ valid: false, code: 'consent/revoked' })
    expect((await consent('renew', id)).stderr).toContain('consent/phase')
    expect((await consent('show', 'ffffffff')).code).toBe(6)

    await waitForCondition('the requester was told', async () =>
      (await worker.client.consentHistory(id)).some(({ act }) => act === 'told'),
    )
    const history = await json('history', id)
    const acts = history.map(({ act }: { act: string }) => act)
    const [begun, ended] = [
      ['invited', 'reviewed', 'granted'],
      ['renewed', 'suspended', 'resumed', 'revoked', 'erased', 'told'],
    ]
    expect(new Set(acts)).toEqual(new Set([...begun, ...ended]))
    expect(acts.indexOf('granted')).toBeGreaterThan(acts.indexOf('reviewed'))
    expect(acts.indexOf('revoked')).toBeGreaterThan(acts.indexOf('resumed'))
    expect(history.find(({ act }: { act: string }) => act === 'revoked').content.reason).toBe('sold it')
    expect(history.every(({ receipt }: { receipt: unknown }) => receipt !== null)).toBe(true)
    expect(worker.node).not.toBe(requester.node)
  })

  it('CON-5 a revocation kills the running task, deletes the task’s data, reaches the requester and still holds after a restart', async () => {
    await grantTestConsent(worker, requester)
    const module = await requester.client.putBlock(readFileSync(modules.path('endless')))
    const input = await requester.client.putBlock(new Uint8Array(40_000))
    await requester.client.submit({
      purpose: TEST_CONSENT_PURPOSE,
      kind: 'scientific-compute',
      module,
      inputs: [input],
      resources: { fuel: '9000000000000000000', memoryBytes: 65_536, outputBytes: 16, wallTimeMs: 600_000 },
      f: 0,
      deadlineMs: 600_000,
      minReputation: 0,
    })
    const running = async (): Promise<boolean> =>
      (await worker.client.status()).worker.leases.some(({ state }) => state === 'running')
    await waitForCondition('a task runs', running)
    const compiled = join(mesh.directory, 'worker', 'compiled')
    if ((await worker.client.status()).executor.name === 'native')
      await waitForCondition('its code is cached', async () => filesIn(compiled).length > 0)
    const blocks = join(mesh.directory, 'worker', 'blocks')
    expect(filesIn(blocks)).not.toEqual([])
    const held = (await worker.client.consents()).find(({ live }) => live)
    const revoked = await worker.client.revoke(held?.id as string, 'a test')
    expect(revoked).toMatchObject({ stoppedTasks: 1, sharedBlocks: 0 })
    expect(revoked.erasedBlocks).toBeGreaterThan(0)
    expect(revoked.killMs).toBeGreaterThan(0)
    expect(filesIn(blocks)).toEqual([])
    expect(filesIn(compiled)).toEqual([])
    expect((await worker.client.status()).worker.leases).toEqual([])
    await worker.kill()
    const again = await mesh.host('worker', requester.addresses)
    const kept = (await again.client.consents()).find(({ id }) => id === held?.id)
    expect(kept).toMatchObject({ phase: 'revoked', live: false })
    expect((await again.client.status()).worker.leases).toEqual([])
  })
})

function filesIn(directory: string): string[] {
  if (!existsSync(directory)) return []
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name !== 'key-check')
    .map((entry) => entry.name)
}
