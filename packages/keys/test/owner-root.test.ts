import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { encode, errorCode, systemRandom as random, silentLogger } from '@askee/core'
import { createMemoryMeshNetwork, eventually, VirtualTime } from '@askee/core/testing'
import * as fc from 'fast-check'
import { afterAll, describe, expect, it } from 'vitest'
import {
  certifyNode,
  createIdentity,
  createKeyExchange,
  createKeyTopicRules,
  createOwnerRoot,
  createPeerKeyCache,
  createRevocationPublisher,
  createRevokedIdentityStore,
  type Identity,
  KEYS_TOPIC,
  openKeyStore,
  openSoftwareDeviceKey,
  recoverKeyFromShares,
  signAdoption,
  signIdentityRevocation,
  splitSeedIntoShares,
  verifyAdoption,
  verifyIdentityRevocation,
  verifyNodeOwnership,
} from '../src/index.ts'
import { fromBase32, toBase32 } from '../src/owner-root/base32.ts'
import { forgeShare } from './support/forge-share.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-owner-root-'))
afterAll(() => rmSync(folder, { recursive: true }))

const HOUR = 3_600_000
const NOW = 1_790_000_000_000
const codeOf = async (work: () => unknown): Promise<string> => {
  try {
    await work()
    return 'none'
  } catch (error) {
    return errorCode(error) ?? String(error)
  }
}

describe('owner root shares', () => {
  it('KEY-1 recover the root from any three of five shares, in any order and formatting', async () => {
    const { root, shares } = await createOwnerRoot({ total: 5, threshold: 3 }, random)
    const typed = [
      (share: string) => share.toLowerCase(),
      (share: string) => share.replaceAll('-', ' ').replaceAll('0', 'o').replaceAll('1', 'l'),
      (share: string) => ` ${share.replaceAll('-', '')}\n`,
    ]
    for (const picked of [
      [0, 1, 2],
      [4, 2, 0],
      [1, 3, 4],
      [0, 1, 2, 3, 4],
      [0, 0, 3, 4],
    ]) {
      const given = picked.map((i, at) => typed[at % typed.length]!(shares[i] as string))
      const again = await recoverKeyFromShares(given)
      expect(again.wrong).toEqual([])
      expect(again.root.id).toBe(root.id)
      expect(again.root.exportSeed()).toEqual(root.exportSeed())
    }
  })

  it('PER-6 cannot be confused with the shares of a personality', async () => {
    const identity = createIdentity(random)
    const shares = await splitSeedIntoShares('personality', identity, { total: 5, threshold: 3 }, random)
    const three = shares.slice(2)
    const { root } = await recoverKeyFromShares(three, 'personality')
    expect(root.exportSeed()).toEqual(identity.exportSeed())
    expect(await codeOf(() => recoverKeyFromShares(three))).toBe('keys/share-kind')
    const { shares: ofRoot } = await createOwnerRoot({ total: 5, threshold: 3 }, random)
    expect(await codeOf(() => recoverKeyFromShares(ofRoot, 'personality'))).toBe('keys/share-kind')
  })

  it('KEY-1 give different errors for too few, mixed and forged shares', async () => {
    const { shares } = await createOwnerRoot({ total: 5, threshold: 3 }, random)
    const [a, b, c] = shares as [string, string, string]
    const other = await createOwnerRoot({ total: 5, threshold: 3 }, random)
    const code = (...given: string[]) => codeOf(() => recoverKeyFromShares(given))
    expect(await code()).toBe('keys/shares-too-few')
    expect(await code(a, b)).toBe('keys/shares-too-few')
    expect(await code(a, b, a, b)).toBe('keys/shares-too-few')
    expect(await code(a, b, other.shares[2] as string)).toBe('keys/shares-mixed')
    // A share from another split of the same root.
    expect(
      await code(
        a,
        b,
        forgeShare(c, (body) => (body[4]! ^= 1)),
      ),
    ).toBe('keys/shares-mixed')
    for (const at of [16, 40, 56]) {
      expect(
        await code(
          a,
          b,
          forgeShare(c, (body) => (body[at]! ^= 1)),
        ),
        `byte ${at}`,
      ).toBe('keys/shares-wrong')
    }
    // Shares of another secret with this one's metadata.
    const renamed = other.shares.map((share) =>
      forgeShare(share, (body) => Buffer.from(fromBase32(a) as Uint8Array).copy(body, 4, 4, 16)),
    )
    expect(await code(...renamed)).toBe('keys/shares-wrong')
  })

  it('KEY-1 identify a forged share when more shares than the threshold are given', async () => {
    const { root, shares } = await createOwnerRoot({ total: 5, threshold: 3 }, random)
    // Change a different byte in each, because the same error in two shares can cancel out.
    const bad = shares.map((share, i) => forgeShare(share, (body) => (body[20 + i]! ^= 1)))
    const given = (...wrong: number[]): string[] =>
      shares.map((share, i) => (wrong.includes(i + 1) ? (bad[i] as string) : share))
    for (const wrong of [[], [1], [3], [5], [1, 2], [2, 4], [4, 5]]) {
      const found = await recoverKeyFromShares(given(...wrong))
      expect([found.root.id, found.wrong]).toEqual([root.id, wrong])
    }
    expect(await codeOf(() => recoverKeyFromShares(given(1, 2, 3)))).toBe('keys/shares-wrong')
    // Two shares with the same number, in either order.
    const [a, b, c] = shares as [string, string, string]
    const [badA] = bad as [string]
    expect(await recoverKeyFromShares([badA, a, b, c])).toMatchObject({ wrong: [1] })
    expect(await recoverKeyFromShares([a, b, c, badA, a])).toMatchObject({ wrong: [4] })
    expect(await codeOf(() => recoverKeyFromShares([a, badA, b]))).toBe('keys/shares-too-few')
  })

  it('KEY-1 are rejected if any character is mistyped, missing or added', async () => {
    const { shares } = await createOwnerRoot({ total: 3, threshold: 2 }, random)
    const [a, b] = shares as [string, string, string]
    const characters = a.replaceAll('-', '')
    for (let at = 0; at < characters.length; at++) {
      const wrong = characters[at] === 'X' ? 'Y' : 'X'
      const bad = [
        characters.slice(0, at) + wrong + characters.slice(at + 1),
        characters.slice(0, at) + characters.slice(at + 1),
        characters.slice(0, at) + wrong + characters.slice(at),
      ]
      for (const text of bad) {
        expect(await codeOf(() => recoverKeyFromShares([b, text])), `at ${at}`).toBe('keys/share-damaged')
      }
    }
    for (const text of ['', 'U', '*', 'x'.repeat(10_000)]) {
      expect(await codeOf(() => recoverKeyFromShares([b, text]))).toBe('keys/share-damaged')
    }
  })

  it('KEY-1 do not reveal the seed if fewer shares than the threshold are combined', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 2, max: 8 }), fc.nat(6), async (threshold, more) => {
        const { root, shares } = await createOwnerRoot({ total: threshold + more, threshold }, random)
        expect((await recoverKeyFromShares(shares.slice(-threshold))).root.id).toBe(root.id)
        const few = shares
          .slice(0, threshold - 1)
          // With a forged lower threshold they are combined, but yield no valid seed.
          .map((share) => forgeShare(share, (body) => (body[3] = threshold - 1)))
        expect(await codeOf(() => recoverKeyFromShares(few))).toBe('keys/shares-wrong')
      }),
      { numRuns: 20 },
    )
    for (const [total, threshold] of [
      [5, 1],
      [2, 3],
      [17, 3],
      [5, 2.5],
      [Number.NaN, 2],
    ] as const) {
      expect(await codeOf(() => createOwnerRoot({ total, threshold }, random))).toBe('keys/share-count')
    }
  })

  it('KEY-1 use a base32 encoding that round-trips any bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), (bytes) => {
        expect(fromBase32(toBase32(bytes))).toEqual(bytes)
      }),
      { numRuns: 100 },
    )
  })
})

describe('owner root documents', () => {
  const node = createIdentity(random)
  const root = createIdentity(random)
  const adoption = signAdoption(node, root.id, NOW)
  const lost = { at: NOW, reason: 'lost' } as const

  it('KEY-1 let an owner root certify and revoke a node that has agreed to be revocable by that root', () => {
    expect(verifyAdoption(adoption)).toEqual({ node: node.id, root: root.id })
    const certificate = certifyNode(root, node.id, NOW)
    expect(verifyNodeOwnership(certificate)).toEqual({ node: node.id, root: root.id, at: NOW })
    const document = signIdentityRevocation(root, adoption, lost)
    expect(verifyIdentityRevocation(document)).toEqual({ node: node.id, root: root.id, ...lost })
  })

  it('KEY-1 do not let an owner root revoke a node that has not agreed to be revocable by that root', async () => {
    const stranger = createIdentity(random)
    expect(await codeOf(() => signIdentityRevocation(stranger, adoption, lost))).toBe('keys/not-adopted')
    // Forge the document anyway, from the available parts.
    const { signDocument } = await import('../src/signed-document.ts')
    const forged = (signer: Identity, named: Identity, given: Uint8Array) =>
      signDocument(signer, 'askee/owner-root-void/1', { v: 1, node: named.id, adoption: given, ...lost })
    const other = signAdoption(stranger, root.id, NOW)
    const table: [Uint8Array, string][] = [
      [forged(stranger, node, adoption), 'keys/not-adopted'],
      [forged(root, node, other), 'keys/not-adopted'],
      [forged(stranger, node, signAdoption(stranger, stranger.id, NOW)), 'keys/not-adopted'],
      [forged(root, node, certifyNode(root, node.id, NOW)), 'signature/invalid'],
      [forged(root, node, new Uint8Array(5)), 'codec/malformed'],
      [adoption, 'signature/invalid'],
    ]
    for (const [document, code] of table)
      expect(await codeOf(() => verifyIdentityRevocation(document))).toBe(code)
    const good = signIdentityRevocation(root, adoption, lost)
    for (let at = 0; at < good.byteLength; at++) {
      const bad = Uint8Array.from(good)
      bad[at]! ^= 1
      expect(await codeOf(() => verifyIdentityRevocation(bad)), `byte ${at}`).not.toBe('none')
    }
  })
})

describe('a revoked identity', () => {
  async function home(time: VirtualTime, network: ReturnType<typeof createMemoryMeshNetwork>, name: string) {
    const identity = createIdentity(random)
    const deviceKey = await openSoftwareDeviceKey({ path: join(folder, `${name}.key`), random })
    const store = await openKeyStore({ directory: join(folder, name), deviceKey, random })
    const mesh = network.node(identity.id, { topics: createKeyTopicRules(time) })
    await mesh.start()
    const start = async () => {
      const peerKeys = createPeerKeyCache(time)
      const documents = () => ({ revocations: [], bundles: [] })
      const exchange = createKeyExchange({ mesh, peerKeys, documents, logger: silentLogger })
      const memory = createRevokedIdentityStore({ store, peerKeys, timers: time, logger: silentLogger })
      const revocationPublisher = createRevocationPublisher({
        store,
        peerKeys,
        announcer: exchange,
        timers: time,
        random,
        logger: silentLogger,
      })
      if (name !== 'forgetful') await memory.start()
      await exchange.start()
      await revocationPublisher.start()
      return {
        peerKeys,
        revocationPublisher,
        stop: async () => {
          await revocationPublisher.stop()
          await exchange.stop()
          await memory.stop()
        },
      }
    }
    return { identity, mesh, start }
  }

  it('KEY-1 is rejected even by a peer that comes online after the node that announced the revocation has restarted', async () => {
    const time = new VirtualTime(NOW)
    const network = createMemoryMeshNetwork({ clock: time, timers: time })
    const [friend, peer, thief] = [
      await home(time, network, 'friend'),
      await home(time, network, 'forgetful'),
      await home(time, network, 'thief'),
    ]
    const { root } = await createOwnerRoot({ total: 5, threshold: 3 }, random)
    const lost = createIdentity(random)
    const document = signIdentityRevocation(root, signAdoption(lost, root.id, NOW), {
      at: NOW,
      reason: 'lost',
    })
    let teller = await friend.start()
    let hearer = await peer.start()
    const isVoid = async () =>
      (await codeOf(() => hearer.peerKeys.assertIdentity(lost.id))) === 'keys/identity-revoked'
    expect(await isVoid()).toBe(false)
    expect(await teller.revocationPublisher.publish(document)).toMatchObject({ node: lost.id, root: root.id })
    await eventually(isVoid)

    await hearer.stop()
    await teller.stop()
    teller = await friend.start()
    await time.advance(60_000)
    hearer = await peer.start()
    expect(await isVoid()).toBe(false)
    await time.advance(HOUR)
    await eventually(isVoid)

    // A node that persists revocations needs to receive each only once.
    const listener = await home(time, network, 'listener')
    let careful = await listener.start()
    const refuses = () => codeOf(() => careful.peerKeys.assertIdentity(lost.id))
    await time.advance(HOUR)
    await eventually(async () => (await refuses()) === 'keys/identity-revoked')
    await careful.stop()
    careful = await listener.start()
    expect(await refuses()).toBe('keys/identity-revoked')
    await careful.stop()

    // Invalid and future-dated revocations are not relayed.
    const future = signIdentityRevocation(root, signAdoption(lost, root.id, NOW), {
      at: NOW + 3 * HOUR,
      reason: 'lost',
    })
    const rule = createKeyTopicRules(time).get(KEYS_TOPIC)
    const judged = (kind: string, bytes: Uint8Array) =>
      rule?.validate({ from: thief.identity.id, body: encode({ kind, document: bytes }) })
    expect(judged('void', future)).toBe('ignore')
    expect(judged('void', document.subarray(1))).toBe('reject')
    expect(judged('revocation', document)).toBe('reject')
    expect(judged('void', document)).toBe('accept')
    expect(await codeOf(() => hearer.revocationPublisher.publish(future))).toBe('keys/revocation-forged')
    await teller.stop()
    await hearer.stop()
  })
})
