import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom as random, silentLogger } from '@askee/core'
import { eventually, VirtualTime } from '@askee/core/testing'
import { afterAll, describe, expect, it } from 'vitest'
import {
  computeKeyId,
  createIdentity,
  createKeyRing,
  type Identity,
  type KeyRing,
  type KeyStore,
  openKeyStore,
  openSoftwareDeviceKey,
} from '../src/index.ts'

const HOUR = 3_600_000
const folder = mkdtempSync(join(tmpdir(), 'askee-signing-keys-'))
afterAll(() => rmSync(folder, { recursive: true }))

let homes = 0
async function keyStore(): Promise<KeyStore> {
  const directory = join(folder, `${homes++}`)
  const deviceKey = await openSoftwareDeviceKey({ path: `${directory}.key`, random })
  return openKeyStore({ directory, deviceKey, random })
}

describe('signing keys', () => {
  it('KEY-1 the consent status key is unwrapped only once, because a hardware token may be slow or removed', async () => {
    const time = new VirtualTime()
    const store = await keyStore()
    const reads: string[] = []
    const ring = createKeyRing({
      identity: createIdentity(random),
      store: {
        ...store,
        read(name) {
          if (name.startsWith('status.')) reads.push(name)
          return store.read(name)
        },
      },
      clock: time,
      timers: time,
      random,
      logger: silentLogger,
      announcer: { announce: async () => {} },
    })
    await ring.start()
    const first = await ring.signer('status')
    expect((await ring.signer('status')).id).toBe(first.id)
    expect(reads).toHaveLength(1)
    await ring.emergency('compromised', ['status'])
    expect((await ring.signer('status')).id).not.toBe(first.id)
    await ring.stop()
  })

  it('KEY-1 an audit key that expired while the agent was stopped still signs the ID of its successor', async () => {
    const time = new VirtualTime()
    const store = await keyStore()
    const sealed: string[] = []
    const parts = {
      identity: createIdentity(random),
      store,
      clock: time,
      timers: time,
      random,
      logger: silentLogger,
      announcer: { announce: async () => {} },
      sealLog: (key: Identity, next: string) =>
        void sealed.push(`${computeKeyId('audit', key.publicKey)} ${next}`),
    }
    const former = createKeyRing(parts)
    await former.start()
    await former.stop()
    const auditKid = (ring: KeyRing) =>
      ring.keys().find(({ use, state }) => use === 'audit' && state === 'active')?.kid
    const old = auditKid(former) as string
    await time.advance(5 * 24 * HOUR)
    const ring = createKeyRing(parts)
    await ring.start()
    expect(sealed).toEqual([`${old} ${auditKid(ring)}`])
    expect(await store.read(`audit.${old}`)).toBeUndefined()
    // A revoked key does not sign for its successor.
    await ring.emergency('compromised', ['audit'])
    expect(sealed).toHaveLength(1)
    await ring.stop()
  })

  it("KEY-1 an audit key signs its successor's ID even if the agent restarts during the rotation", async () => {
    const time = new VirtualTime()
    const store = await keyStore()
    const sealed: string[] = []
    const begun = time.now()
    let hasEnded = false
    const never = new Promise<void>(() => {})
    const parts = {
      identity: createIdentity(random),
      clock: time,
      timers: time,
      random,
      logger: silentLogger,
      announcer: { announce: async () => {} },
      sealLog: (key: Identity) => void sealed.push(computeKeyId('audit', key.publicKey)),
    }
    const first = createKeyRing({
      ...parts,
      store: {
        ...store,
        replace: (name, bytes) => {
          hasEnded ||= name.startsWith('audit.') && time.now() > begun
          return hasEnded ? never : store.replace(name, bytes)
        },
        destroy: (name) => (hasEnded ? never : store.destroy(name)),
      },
    })
    await first.start()
    const kid = first.keys().find(({ use }) => use === 'audit')?.kid
    await time.advance(25 * HOUR)
    await eventually(() => hasEnded)
    expect(sealed).toEqual([])
    const second = createKeyRing({ ...parts, store })
    await second.start()
    expect(sealed).toEqual([kid])
    await second.stop()
  })

  it('KEY-1 an audit key is kept until its successor is stored, even while the disk is full', async () => {
    const time = new VirtualTime()
    const store = await keyStore()
    const sealed: string[] = []
    let isFull = false
    const ring = createKeyRing({
      identity: createIdentity(random),
      store: {
        ...store,
        async replace(name, bytes) {
          if (isFull && name.startsWith('audit.')) throw new Error('no space left')
          await store.replace(name, bytes)
        },
      },
      clock: time,
      timers: time,
      random,
      logger: silentLogger,
      announcer: { announce: async () => {} },
      sealLog: (key: Identity) => void sealed.push(computeKeyId('audit', key.publicKey)),
    })
    await ring.start()
    const kid = () => ring.keys().find(({ use, state }) => use === 'audit' && state === 'active')?.kid
    const first = kid() as string
    await ring.rotate('audit')
    expect(sealed).toEqual([first])
    expect(await store.read(`audit.${first}`)).toBeUndefined()

    const second = kid() as string
    isFull = true
    await time.advance(25 * HOUR)
    await eventually(() => kid() === undefined)
    isFull = false
    await time.advance(HOUR)
    await eventually(() => kid() !== undefined)
    expect(sealed).toEqual([first, second])
    await eventually(() => ring.keys().find((key) => key.kid === second)?.state === 'destroyed')
    await ring.stop()
  })
})
