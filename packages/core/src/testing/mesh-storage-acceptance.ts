import { digestOf } from '../adapters/hash.ts'
import { systemClock } from '../adapters/system.ts'
import { utf8 } from '../bytes.ts'
import { AskeeError } from '../errors.ts'
import type { Digest, NodeId } from '../ids.ts'
import { MAX_RECORD_BYTES, type Mesh } from '../ports/mesh.ts'
import { HOUR } from '../units.ts'
import {
  captureRejection,
  codeOf,
  type MeshTestNetwork,
  setUpSuiteNodes,
  type VitestFunctions,
} from './mesh-nodes.ts'

export function recordTests(test: VitestFunctions, makeNetwork: () => MeshTestNetwork): void {
  const { it, expect } = test
  const { nodes } = setUpSuiteNodes(test, makeNetwork, 4)
  const draft = (name: string, sequence: number, text = 'value') => ({
    namespace: 'test',
    name,
    value: utf8(text),
    sequence,
    expires: systemClock.now() + HOUR,
  })
  const read = (at: Mesh, owner: Mesh, name: string) =>
    at.getRecord({ namespace: 'test', owner: owner.self, name })

  it('NET-2 stores a record that all other nodes can read', async () => {
    const [a, b] = nodes as [Mesh, Mesh]
    const record = draft('profile', 1)
    expect((await a.putRecord(record, { quorum: 2 })).acknowledged).toBeGreaterThanOrEqual(2)
    for (const node of nodes) expect(await read(node, a, 'profile')).toEqual({ ...record, owner: a.self })
    expect(await read(a, b, 'profile')).toBeUndefined()
    expect(await read(b, a, 'other')).toBeUndefined()
  })

  it('NET-2 replaces a record only with a higher sequence number', async () => {
    const [a, b] = nodes as [Mesh, Mesh]
    await a.putRecord(draft('version', 5, 'five'), { quorum: 2 })
    await a.putRecord(draft('version', 6, 'six'), { quorum: 2 })
    expect(await codeOf(a.putRecord(draft('version', 5, 'five'), { quorum: 1 }))).toBe('mesh/stale-record')
    expect((await read(b, a, 'version'))?.value).toEqual(utf8('six'))
  })

  it('NET-2 fails to store a record if too few nodes acknowledge it, and reports how many did', async () => {
    const [a] = nodes as [Mesh]
    expect(await captureRejection(a.putRecord(draft('quorum', 1), { quorum: 50 }))).toEqual({
      code: 'mesh/no-quorum',
      details: { acknowledged: nodes.length - 1 },
    })
  })

  it('NET-2 refuses records that are too large, expired or malformed', async () => {
    const [a] = nodes as [Mesh]
    const put = async (change: object): Promise<string | undefined> =>
      await codeOf(a.putRecord({ ...draft('bad', 1), ...change }, { quorum: 0 }))
    expect(await put({ value: new Uint8Array(MAX_RECORD_BYTES) })).toBe('mesh/invalid-record')
    expect(await put({ expires: systemClock.now() - 1 })).toBe('mesh/invalid-record')
    expect(await put({ sequence: -1 })).toBe('mesh/invalid-record')
    expect(await put({ sequence: 1.5 })).toBe('mesh/invalid-record')
    expect(await put({ name: 'ümlaut' })).toBe('mesh/invalid-record')
    expect(await put({ namespace: 'a/b' })).toBe('mesh/invalid-record')
  })

  it('NET-2 no longer serves a record that has expired', async () => {
    const [a, b] = nodes as [Mesh, Mesh]
    await a.putRecord(draft('brief', 1), { quorum: 1 })
    expect(await read(b, a, 'brief')).toBeDefined()
    // Advance the clock by an hour. A short lifetime could expire before a busy machine has read the record.
    const { now } = Date
    Date.now = () => now() + HOUR
    try {
      expect(await read(b, a, 'brief')).toBeUndefined()
    } finally {
      Date.now = now
    }
  })

  it('NET-2 returns the closest other nodes in the same order from every node', async () => {
    const key = utf8('some key')
    const all = await Promise.all(nodes.map((node) => node.closestPeers(key, 20)))
    const order = [...(all[0] as NodeId[])]
    for (const [i, found] of all.entries()) {
      expect(new Set(found)).toEqual(new Set(nodes.filter((_, k) => k !== i).map((node) => node.self)))
      const common = order.filter((id) => id !== nodes[i]?.self)
      expect(found.filter((id) => id !== nodes[0]?.self)).toEqual(common)
    }
    expect(await (nodes[0] as Mesh).closestPeers(key, 2)).toEqual(order.slice(0, 2))
    expect((nodes[0] as Mesh).closestKnown(key, 2)).toEqual(order.slice(0, 2))
  })
}

export function blockTests(test: VitestFunctions, makeNetwork: () => MeshTestNetwork): void {
  const { it, expect } = test
  const { nodes, network } = setUpSuiteNodes(test, makeNetwork, 3)
  const block = (size: number, fill: number): Uint8Array =>
    Uint8Array.from({ length: size }, (_, i) => i * fill)

  it('NET-2 fetches a block of any size from a named provider', async () => {
    const [a, b] = nodes as [Mesh, Mesh]
    for (const size of [0, 1, 1024 * 1024, 1024 * 1024 + 1, 3_000_000]) {
      const bytes = block(size, 3)
      const digest = await a.putBlock(bytes)
      expect(digest).toBe(digestOf(bytes))
      expect(digestOf(await b.getBlock(digest, { providers: [a.self] }))).toBe(digest)
    }
  })

  it('CMP-9 stores a block fetched from the given providers unless `keep` is false', async () => {
    const [a, b, c] = nodes as [Mesh, Mesh, Mesh]
    const digest = await a.putBlock(block(5000, 5))
    expect(await codeOf(c.getBlock(digest))).toBe('mesh/not-found')
    await c.getBlock(digest, { providers: [a.self], keep: false })
    expect(await codeOf(c.getBlock(digest))).toBe('mesh/not-found')
    await c.getBlock(digest, { providers: [b.self, a.self] })
    expect(digestOf(await c.getBlock(digest))).toBe(digest)
    expect(digestOf(await b.getBlock(digest, { providers: [c.self] }))).toBe(digest)
  })

  it('CON-2 does not store a block that the `admit` callback rejects', async () => {
    const [a, b, c] = nodes as [Mesh, Mesh, Mesh]
    const bytes = block(2_500_000, 9)
    const digest = await a.putBlock(bytes)
    const asked: number[] = []
    const refuse = async (size: number): Promise<void> => {
      asked.push(size)
      throw new AskeeError('test/full', 'no')
    }
    const providers = [a.self, c.self]
    expect(await codeOf(b.getBlock(digest, { providers, admit: refuse }))).toBe('test/full')
    expect(await codeOf(b.getBlock(digest))).toBe('mesh/not-found')
    const admit = async (size: number): Promise<void> => void asked.push(size)
    expect(digestOf(await b.getBlock(digest, { providers, admit }))).toBe(digest)
    expect(await codeOf(b.getBlock(digest, { admit: refuse }))).toBe('test/full')
    expect(asked).toEqual([bytes.byteLength, bytes.byteLength, bytes.byteLength])
  })

  it('CON-2 uses the `pace` callback to throttle the download of a block, but not a local read', async () => {
    const [a, b] = nodes as [Mesh, Mesh]
    const bytes = block(1_500_000, 11)
    const digest = await a.putBlock(bytes)
    let received = 0
    let open = 0
    const pace = async (maxBytes: number): Promise<(bytes: number) => void> => {
      expect(maxBytes).toBeGreaterThan(0)
      open++
      return (arrived) => {
        open--
        received += arrived
      }
    }
    const pending = b.getBlock('ef'.repeat(32) as Digest, { providers: [a.self], pace })
    expect(await codeOf(pending)).toBe('mesh/not-found')
    expect([received, open]).toEqual([0, 0])
    await b.getBlock(digest, { providers: [a.self], pace, compressed: false })
    expect(received).toBeGreaterThanOrEqual(bytes.byteLength)
    expect(received).toBeLessThan(bytes.byteLength + 100)
    const before = received
    await b.getBlock(digest, { providers: [a.self], pace })
    expect([received, open]).toEqual([before, 0])
    const closed = async (): Promise<never> => {
      throw new AskeeError('test/closed', 'no')
    }
    const other = await a.putBlock(block(10, 12))
    expect(await codeOf(b.getBlock(other, { providers: [a.self], pace: closed }))).toBe('test/closed')
  })

  it('NET-5 fetches many blocks concurrently', async () => {
    const [a, b] = nodes as [Mesh, Mesh]
    const blocks = Array.from({ length: 330 }, (_, i) => utf8(`${i} `.repeat(4000)))
    const digests = await Promise.all(blocks.map((bytes) => a.putBlock(bytes)))
    const fetched = await Promise.all(digests.map((digest) => b.getBlock(digest, { providers: [a.self] })))
    expect(fetched.map((bytes) => digestOf(bytes))).toEqual(digests)
  })

  it('NET-5 fails with mesh/unreachable when a block’s provider cannot be reached', async () => {
    const [a, b] = nodes as [Mesh, Mesh]
    const nowhere = 'cd'.repeat(32) as Digest
    for (const providers of [[network.strangerId()], [network.strangerId(), a.self]]) {
      expect(await codeOf(b.getBlock(nowhere, { providers }))).toBe('mesh/unreachable')
    }
  })

  it('NET-2 fails to fetch a block if no provider has it or if it exceeds `maxBytes`', async () => {
    const [a, b] = nodes as [Mesh, Mesh]
    expect(await codeOf(b.getBlock('ab'.repeat(32) as Digest, { providers: [a.self] }))).toBe(
      'mesh/not-found',
    )
    const digest = await a.putBlock(block(2000, 7))
    const wanted = { providers: [a.self], maxBytes: 1999 }
    expect(await codeOf(b.getBlock(digest, wanted))).toBe('mesh/too-large')
    expect(await codeOf(a.getBlock(digest, wanted))).toBe('mesh/too-large')
  })
}
