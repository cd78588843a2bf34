import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type AuditEvent, systemRandom as random, silentLogger } from '@askee/core'
import { createMemoryMeshNetwork, eventually, VirtualTime } from '@askee/core/testing'
import {
  createIdentity,
  createKeyTopicRules,
  type KeyStore,
  openKeyStore,
  openSoftwareDeviceKey,
  ROTATING_KEY_USES,
  type RotatingKeyUse,
} from '@askee/keys'
import { afterAll, describe, expect, it } from 'vitest'
import { createNodeKeyService, type NodeKeyService } from '../../../src/features/keys/service.ts'

const HOUR = 3_600_000
const folder = mkdtempSync(join(tmpdir(), 'askee-node-keys-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

let homes = 0
async function keyStore(): Promise<KeyStore> {
  const directory = join(folder, `${homes++}`)
  const deviceKey = await openSoftwareDeviceKey({ path: `${directory}.key`, random })
  return openKeyStore({ directory, deviceKey, random })
}

async function setting() {
  const time = new VirtualTime()
  await time.advance(1_000_000)
  const identity = createIdentity(random)
  const mesh = createMemoryMeshNetwork({ timers: time, clock: time }).node(identity.id, {
    topics: createKeyTopicRules(time),
  })
  await mesh.start()
  const store = await keyStore()
  const log: AuditEvent[] = []
  const full = { isFull: false }
  const audit = {
    append: async (event: AuditEvent) => {
      if (full.isFull) throw new Error('no space left')
      log.push(event)
      return { index: log.length - 1, leaf: '' }
    },
  }
  const parts = {
    identity,
    owner: identity.id,
    store,
    mesh,
    audit,
    sealLog: () => {},
    clock: time,
    timers: time,
    random,
    logger: silentLogger,
    isKnown: () => false,
    isAdmitted: () => false,
  }
  // The audit key rotates daily, regardless of what a test does with the others.
  const rotations = () =>
    log.flatMap(({ action, content }) =>
      action === 'key.rotated' && content.use !== 'audit' ? [content] : [],
    )
  return { time, parts, log, full, rotations }
}

function active(keys: NodeKeyService, use: RotatingKeyUse): string | undefined {
  return keys.keys().find((key) => key.use === use && key.state === 'active')?.kid
}

describe('the key service', () => {
  it('KEY-1 logs each rotation with the previous key and the cause, and does not log it again after a restart', async () => {
    const { time, parts, rotations } = await setting()
    const keys = createNodeKeyService(parts)
    await keys.start()
    const first = active(keys, 'sealing')
    expect(rotations()).toEqual([])

    await time.advance(23 * HOUR + 120_000)
    await eventually(() => expect(rotations()).toHaveLength(2))
    expect(rotations()[0]).toMatchObject({ use: 'sealing', previous: first, cause: 'due' })
    await time.advance(HOUR)
    await eventually(() => expect(active(keys, 'sealing')).toBe(rotations()[0]?.kid))
    const second = active(keys, 'sealing')

    await keys.rotate(['sealing'])
    const third = active(keys, 'sealing')
    expect(rotations()).toHaveLength(3)
    expect(rotations()[2]).toEqual({ use: 'sealing', previous: second, kid: third, cause: 'asked' })
    await keys.stop()

    await time.advance(1000)
    const again = createNodeKeyService(parts)
    await again.start()
    expect(active(again, 'sealing')).toBe(third)
    expect(rotations()).toHaveLength(3)
    await again.stop()
  })

  it('KEY-1 logs each rotation exactly once when the clock is changed', async () => {
    const { time, parts, rotations } = await setting()
    let ahead = 0
    const clock = { now: () => time.now() + ahead, monotonic: () => time.monotonic() }
    const keys = createNodeKeyService({ ...parts, clock })
    await keys.start()
    const first = active(keys, 'sealing-inner')
    await keys.stop()

    await time.advance(HOUR)
    const again = createNodeKeyService({ ...parts, clock })
    await again.start()
    ahead = -2 * HOUR
    await again.rotate(['sealing-inner'])
    expect(rotations()).toEqual([
      { use: 'sealing-inner', previous: first, kid: expect.anything(), cause: 'asked' },
    ])
    // A key that was created while the clock was ahead is replaced, and the next process does not log it again.
    ahead = 2 * HOUR
    await again.rotate(['sealing-inner'])
    expect(rotations()).toHaveLength(2)
    await again.stop()
    ahead = 0
    const last = createNodeKeyService({ ...parts, clock })
    await last.start()
    expect(rotations()).toHaveLength(3)
    expect(new Set(rotations().map(({ kid }) => kid)).size).toBe(3)
    await last.stop()
  })

  it('KEY-1 logs the correct cause for each of several concurrent rotations', async () => {
    const { time, parts, rotations } = await setting()
    const keys = createNodeKeyService(parts)
    await keys.start()
    // A scheduled rotation, a requested one and an emergency, all at once.
    await Promise.all([
      time.advance(23 * HOUR + 120_000),
      keys.rotate(['sealing-inner']),
      keys.emergency('stolen', ['sealing-inner']),
      keys.rotate(['sealing-inner']),
    ])
    const causesOf = (wanted: string) =>
      rotations().flatMap(({ use, cause }) => (use === wanted ? [cause] : []))
    await eventually(() => expect(causesOf('sealing')).toEqual(['due']))
    // Depending on the time at which the requested rotation runs, a scheduled one may precede or accompany it.
    const wanted = () => causesOf('sealing-inner').filter((cause) => cause !== 'due')
    await eventually(() => expect(wanted().length).toBeGreaterThanOrEqual(2))
    expect(new Set(wanted())).toEqual(new Set(['asked']))
    await keys.stop()
  })

  it('KEY-1 revokes keys in an emergency even if the audit log fails, and reports the failure', async () => {
    const { parts, log, full, rotations } = await setting()
    const keys = createNodeKeyService(parts)
    await keys.start()
    const before = ROTATING_KEY_USES.map((use) => active(keys, use))
    full.isFull = true
    await expect(keys.emergency('stolen')).rejects.toThrow('no space left')
    const remaining = (await parts.store.names()).filter((name) =>
      before.some((kid) => name.endsWith(`${kid}`)),
    )
    expect(remaining).toEqual([])
    for (const [i, use] of ROTATING_KEY_USES.entries()) {
      expect(active(keys, use)).toBeDefined()
      expect(active(keys, use)).not.toBe(before[i])
    }
    full.isFull = false
    await keys.emergency('stolen', ['sealing'])
    expect(log.at(-1)).toMatchObject({
      action: 'key.emergency',
      content: { uses: 'sealing', reason: 'stolen' },
    })
    expect(rotations()).toEqual([])
    await keys.stop()
  })
})
