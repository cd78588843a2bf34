import { chmodSync, cpSync, existsSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { KeysView } from '@askee/client'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  type RunningAgent,
  waitForCondition,
} from '../../fixtures/mesh.ts'

const DEADLINE_MS = 1_200_000
const DAY = 86_400_000
const USES = ['sealing', 'sealing-inner', 'audit', 'status']

const mesh = new AgentMeshFixture()
let node: RunningAgent
let other: InProcessAgent
beforeAll(async () => {
  other = await mesh.host('other')
  node = await mesh.start('node', other.addresses)
}, DEADLINE_MS)
afterAll(() => mesh.stop())

const inMesh = (name: string): string => join(mesh.directory, name)
const keys = (name: string, ...args: string[]) =>
  runAskeeInReusedProcess(['keys', ...args, '--data', inMesh(name)])
const json = async (name: string, ...args: string[]) =>
  JSON.parse((await keys(name, ...args, '--json')).stdout)

function stateOf(view: KeysView, use: string, kid: string): string | undefined {
  return view.keys.find((key) => key.use === use && key.kid === kid)?.state
}

function activeOf(view: KeysView, use: string): KeysView['keys'][number] {
  return view.keys.find((key) => key.use === use && key.state === 'active') as KeysView['keys'][number]
}

describe('askee keys', () => {
  it(
    'KEY-1 KEY-2 rotates keys with a grace period, and the rotation survives kill -9',
    async () => {
      const { stdout } = await askee(['status', '--data', inMesh('node')])
      expect(stdout).toContain('software')
      expect(stdout).toContain('protects only copies of the disk without that file')
      const first: KeysView = await json('node', 'list')
      expect(first.keys.map(({ use }) => use)).toEqual(['signing', ...USES])
      expect(first.keys.every(({ state }) => state === 'active')).toBe(true)
      const sealing = activeOf(first, 'sealing')
      expect((sealing.expires ?? 0) - (sealing.notBefore ?? 0)).toBe(DAY)
      const table = (await keys('node', 'list')).stdout
      for (const expected of ['locked by', 'software', 'not before', 'expires', sealing.kid]) {
        expect(table).toContain(expected)
      }

      const rotated: KeysView = await json('node', 'rotate', 'sealing')
      expect(stateOf(rotated, 'sealing', sealing.kid)).toBe('grace')
      expect(activeOf(rotated, 'sealing').kid).not.toBe(sealing.kid)
      const [act] = (await node.client.auditLog()).entries.filter(({ action }) => action === 'key.rotated')
      expect(act?.content).toEqual({
        use: 'sealing',
        previous: sealing.kid,
        cause: 'asked',
        kid: activeOf(rotated, 'sealing').kid,
      })
      expect(activeOf(rotated, 'sealing-inner').kid).toBe(activeOf(first, 'sealing-inner').kid)

      await node.kill()
      node = await mesh.start('node', other.addresses)
      expect(await json('node', 'list')).toEqual(rotated)
      expect((await keys('node', 'rotate', 'signing')).code).toBe(2)
    },
    DEADLINE_MS,
  )

  it(
    'AUD-1 KEY-1 after the audit key is rotated, the audit log can still be verified with the earlier key',
    async () => {
      const verify = (key: string) =>
        runAskeeInReusedProcess(['audit', 'verify', '--key', key, '--data', inMesh('node'), '--json'])
      const noted = activeOf(await node.client.keys(), 'audit').kid
      expect(JSON.parse((await verify(noted)).stdout)).toMatchObject({ key: noted, sealed: { size: 0 } })
      const before = (await node.client.auditLog()).size
      const next = activeOf(await json('node', 'rotate', 'audit'), 'audit').kid
      const { code, stdout } = await verify(noted)
      const verified = JSON.parse(stdout)
      expect([code, verified.key, verified.verdict, verified.found]).toEqual([0, next, 'whole', 0])
      expect(verified.sealed.size).toBeGreaterThanOrEqual(before)
      const wrong = await verify('0'.repeat(32))
      expect([wrong.code, JSON.parse(wrong.stdout).findings[0].code]).toEqual([1, 'audit/unknown-key'])
      expect((await verify('paper')).code).toBe(2)
    },
    DEADLINE_MS,
  )

  it(
    'MSG-2 paranoid mode survives kill -9 and ends only on an explicit command',
    async () => {
      const before = activeOf(await node.client.keys(), 'sealing').kid
      expect((await keys('node', 'paranoid', 'enter')).code).toBe(2)
      expect(await json('node', 'paranoid', 'enter', '--reason', 'drill')).toEqual({ mode: 'paranoid' })
      expect(['compromised', 'destroyed']).toContain(stateOf(await node.client.keys(), 'sealing', before))
      await node.kill()
      node = await mesh.start('node', other.addresses)
      expect(await node.client.mode()).toEqual({ mode: 'paranoid' })
      expect((await keys('node', 'paranoid', 'leave', '--reason', 'over')).stdout).toContain('normal')
      const acts = (await node.client.auditLog()).entries.map(({ action }) => action)
      expect(acts.filter((action) => action.startsWith('paranoid.'))).toEqual([
        'paranoid.entered',
        'paranoid.left',
      ])
    },
    DEADLINE_MS,
  )

  it(
    'KEY-1 announces an emergency rotation at once, so that peers reject the old key and accept the new one',
    async () => {
      await (await mesh.host('one')).stop()
      cpSync(inMesh('one'), inMesh('thief'), { recursive: true })
      const one = await mesh.start('one', other.addresses)
      await waitForCondition('met', async () => (await other.client.status()).peers.includes(one.node))
      const known = async () => (await other.client.peerKeys(one.node, 'known')).keys
      const before = await json('other', 'list', '--node', one.node, '--ask')
      const old: string = before.keys[0].kid
      expect(old).toBe(activeOf(await one.client.keys(), 'sealing').kid)

      expect((await keys('one', 'emergency', '--reason', 'a stolen laptop')).code).toBe(2)
      expect(activeOf(await one.client.keys(), 'sealing').kid).toBe(old)
      const after: KeysView = await json('one', 'emergency', '--reason', 'a stolen laptop', '--yes')
      expect(['compromised', 'destroyed']).toContain(stateOf(after, 'sealing', old))
      expect(existsSync(inMesh(`one/keys/secrets/sealing.${old}.secret`))).toBe(false)
      for (const use of USES) expect(activeOf(after, use).kid).not.toBe(activeOf(after, 'signing').kid)

      // The announcement is pushed; the peer does not ask for it.
      await waitForCondition('told', async () => {
        const keys = await known()
        return USES.slice(0, 2).every((use, i) => keys[i]?.kid === activeOf(after, use).kid)
      })
      const acts = (await one.client.auditLog()).entries.filter(({ action }) => action.startsWith('key.'))
      expect(acts.filter(({ action }) => action === 'key.revoked')).toHaveLength(USES.length)
      expect(acts.at(-1)).toMatchObject({
        action: 'key.emergency',
        outcome: 'done',
        content: { reason: 'a stolen laptop' },
      })

      // A node that presents the old keys under this identity is rejected.
      await one.kill()
      const thief = await mesh.host('thief', other.addresses)
      expect(thief.node).toBe(one.node)
      expect(activeOf(await thief.client.keys(), 'sealing').kid).toBe(old)
      // The connection to the killed node may take a while to time out.
      await waitForCondition('asked', () =>
        other.client.peerKeys(one.node, 'ask').then(
          () => true,
          () => false,
        ),
      )
      expect((await known())[0]?.kid).toBe(activeOf(after, 'sealing').kid)
    },
    DEADLINE_MS,
  )

  it(
    'KEY-2 restores from a backup as the same node, with access to the same databases',
    async () => {
      await grantTestConsent(node, other)
      const held = await node.client.consents()
      const secret = inMesh('passphrase')
      writeFileSync(secret, 'correct horse battery staple\n', { mode: 0o600 })
      const behind = ['--passphrase-file', secret]
      const file = inMesh('keys.backup')
      const made = await json('node', 'backup', file, ...behind)
      expect(made).toMatchObject({ node: node.node, file })
      expect(statSync(file).mode & 0o077).toBe(0)
      expect((await keys('node', 'backup', file, ...behind)).code).toBe(2)
      expect((await json('node', 'restore', file, ...behind)).error.code).toBe('store/in-use')
      const before = await node.client.status()
      await node.stop()

      const wrong = inMesh('wrong')
      writeFileSync(wrong, 'another\n', { mode: 0o600 })
      const refused = await json('new', 'restore', file, '--passphrase-file', wrong)
      expect(refused.error.code).toBe('keys/wrong-passphrase')
      chmodSync(wrong, 0o644)
      const open = await json('new', 'restore', file, '--passphrase-file', wrong)
      expect(open.error.code).toBe('agent/secret-file')
      expect(existsSync(inMesh('new/keys'))).toBe(false)
      expect(existsSync(inMesh('new/keys.restoring'))).toBe(false)

      // Restore with a different kind of device key.
      const device = ['--device-key', 'passphrase', '--device-passphrase-file', secret]
      expect(await json('new', 'restore', file, ...behind, ...device)).toMatchObject({ node: node.node })
      const names = [
        'audit.db',
        'consents.db',
        'witness.db',
        'compute.db',
        'credit.db',
        'trust.db',
        'personality.db',
        'generations',
      ]
      for (const name of [...names, 'blocks']) {
        if (existsSync(inMesh(`node/${name}`))) {
          cpSync(inMesh(`node/${name}`), inMesh(`new/${name}`), { recursive: true })
        }
      }
      const again = await mesh.start('new', other.addresses, ['--device-key', 'passphrase', ...behind])
      expect(again.node).toBe(node.node)
      const status = await again.client.status()
      expect(status).toMatchObject({ owner: before.owner, deviceKey: { provider: 'passphrase' } })
      expect(await again.client.consents()).toEqual(held)
      const { entries } = await again.client.auditLog({ limit: 1000 })
      expect(entries.find(({ action }) => action === 'consent.granted')).toMatchObject({ state: 'readable' })
      expect((await again.client.verifyAudit()).findings).toEqual([])
      // The restored node has new keys. The peer accepts them although the lost ones were valid for another day.
      const fresh = await again.client.keys()
      await waitForCondition('taken', async () => {
        const known = await other.client.peerKeys(node.node, 'ask').catch(() => undefined)
        return known?.keys[0]?.kid === activeOf(fresh, 'sealing').kid
      })
    },
    DEADLINE_MS,
  )
})
