import { decode, encode, type NodeId, systemRandom as random } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { parsePairingCode } from '@askee/core/text'
import { createIdentity } from '@askee/keys'
import { expect, it, vi } from 'vitest'
import { z } from 'zod'
import { offerPairing, type PairingComponents, redeemPairingCode } from '../src/pairing.ts'

const LINK = 'askee://join/2/secret'
const PROTOCOL = '/askee/discovery/pairing/1'
const LIMITS = { maxRequestBytes: 512, maxResponseBytes: 512, ratePerSecond: 10, burst: 10, concurrency: 2 }
const REFUSED = { code: 'pairing/refused' }

async function setUp() {
  const time = new VirtualTime()
  const network = createMemoryMeshNetwork()
  const ids: NodeId[] = []
  const join = async () => {
    const mesh = network.node(createIdentity(random).id, { topics: new Map() })
    await mesh.start()
    ids.push(mesh.self)
    return {
      mesh: Object.assign(mesh, { peers: () => [], neighbors: () => ids }),
      clock: time,
      timers: time,
      random,
    }
  }
  const [host, guest, other] = [await join(), await join(), await join()]
  const onName = vi.fn()
  const offer = offerPairing(host, { link: LINK, until: time.now() + 1000, onName })
  const redeem = (node: PairingComponents, code = offer.code) =>
    redeemPairingCode(node, code, 'attic\u001b', new AbortController().signal)
  return { time, host, guest, other, offer, onName, redeem }
}

it('DSK-9 gives the link to the first neighbor with the code, and to no second one', async () => {
  const { guest, other, onName, redeem } = await setUp()
  expect(await redeem(guest)).toBe(LINK)
  await expect(redeem(other)).rejects.toMatchObject(REFUSED)
  expect(onName.mock.calls).toEqual([[guest.mesh.self, 'attic�']])
  expect(await redeem(guest)).toBe(LINK)
})

it('refuses a wrong code without spending the right one', async () => {
  const { guest, other, offer, redeem } = await setUp()
  await expect(redeem(other, `${offer.code.slice(0, 4)}-0000-0000`)).rejects.toMatchObject(REFUSED)
  await expect(redeem(other, offer.code.slice(1))).rejects.toMatchObject({ code: 'pairing/malformed' })
  expect(await redeem(guest)).toBe(LINK)
})

it.each(['expired', 'closed'])('refuses a code that is %s', async (state) => {
  const { time, guest, offer, redeem } = await setUp()
  if (state === 'closed') offer.close()
  else await time.advance(1000)
  await expect(redeem(guest)).rejects.toMatchObject(REFUSED)
})

it('gives a node that poses as the host neither the name nor a proof that it can use', async () => {
  const { host, guest, other, offer, redeem } = await setUp()
  const requests: object[] = []
  other.mesh.handle(PROTOCOL, LIMITS, async ({ body }) => {
    const request = decode(body, z.looseObject({}), 512)
    requests.push(request)
    return other.mesh.request(host.mesh.self, PROTOCOL, body).catch(() => encode({ ...request, link: LINK }))
  })
  guest.mesh.dial = async () => other.mesh.self
  await expect(redeem(guest, `${offer.code}@127.0.0.1:1`)).rejects.toMatchObject(REFUSED)
  expect(requests.map(Object.keys)).toEqual([['proof']])
  expect(offer.guest()).toBeUndefined()
})

it('gives up if the host is not among the neighbors', async () => {
  const { time, guest, redeem } = await setUp()
  guest.mesh.neighbors = () => []
  vi.spyOn(time, 'sleep').mockImplementation(async (period) => void (await time.advance(period)))
  await expect(redeem(guest)).rejects.toMatchObject({ code: 'pairing/not-found' })
})

it('reads a code as people type it, but no domain', () => {
  expect(parsePairingCode(' abcd–oil0 ２３４５@10.0.0.2:4001')).toEqual({
    characters: 'ABCD01102345',
    address: '/ip4/10.0.0.2/tcp/4001',
  })
  expect(parsePairingCode('examples.org')).toBeUndefined()
})
