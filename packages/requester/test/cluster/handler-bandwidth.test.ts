import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { digestOf, encode, type NodeId } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { registerWorkerHandlers, type WorkerHandlers } from '../../../worker/src/protocol/handlers.ts'
import { Cluster } from './support/cluster.ts'
import { signTestManifest } from './support/manifest.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

/** Registers worker handlers that have no bandwidth left, and records the requests that are charged. */
async function exhaustedHandlers(holds: boolean) {
  const mesh = await cluster.node(createIdentity(cluster.random))
  const requester = createIdentity(cluster.random)
  const asking = await cluster.node(requester)
  const received: [from: NodeId, consent: string | undefined, bytes: number][] = []
  const handlers: WorkerHandlers = {
    holdsLeaseOf: () => holds,
    recall: () => {},
    hasLiveConsent: () => holds,
    voidTickets: () => {},
    reapply: () => {},
    offeredTo: () => holds,
    assign: (_from, _signed, { leases }) => ({ accepted: leases.map(({ lease }) => lease), refused: [] }),
    reveal: async (_from, _campaign, leases) =>
      ({ document: null, reveals: [], unknown: [...leases] }) as never,
    trace: async () => ({ document: null, state: null }),
    settle: () => undefined,
    consentOf: () => 'held',
    received: (...counted) => void received.push(counted),
    pace: () => new Promise(() => {}),
    assertRevealable: () => undefined,
  }
  registerWorkerHandlers(mesh, handlers)
  const ask = (name: 'assign' | 'reveal' | 'settle', body: Uint8Array) =>
    asking.request(mesh.self, COMPUTE_PROTOCOL_IDS[name], body, { timeout: 1000 }).then(
      () => 'answered',
      () => 'not answered',
    )
  return { received, ask, requester }
}

const campaign = digestOf(new Uint8Array())
const cited = 'cd'.repeat(16)
const lease = 'ab'.repeat(16)

describe('bandwidth accounting in the protocol handlers of a worker', () => {
  it('CON-2 counts a request against the limit even if its sender times out before the response', async () => {
    const { received, ask, requester } = await exhaustedHandlers(true)
    const manifest = signTestManifest(requester, cluster.random).bytes
    const bytes = new Uint8Array(10_000)
    const leases = [{ lease, task: 0, input: campaign, bytes, expiresIn: 1000 }]
    const assign = encode({ v: 1, manifest, consent: cited, leases })
    expect(await ask('assign', assign)).toBe('not answered')
    await cluster.eventually(() => received.length).toBe(1)
    const reveal = encode({ v: 1, campaign, leases: [lease] })
    expect(await ask('reveal', reveal)).toBe('not answered')
    await cluster.eventually(() => received.length).toBe(2)
    expect(received).toEqual([
      [requester.id, cited, assign.byteLength],
      [requester.id, 'held', reveal.byteLength],
    ])
  })

  it('CON-2 counts a refused request against the limit', async () => {
    const { received, ask, requester } = await exhaustedHandlers(false)
    for (const name of ['assign', 'reveal', 'settle'] as const)
      expect(await ask(name, new Uint8Array(20_000))).toBe('not answered')
    expect(received).toEqual(Array(3).fill([requester.id, undefined, 20_000]))
  })
})
