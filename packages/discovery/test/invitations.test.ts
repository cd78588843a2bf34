import { AskeeError, errorCode, type Mesh, silentLogger } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { multiaddr } from '@multiformats/multiaddr'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createInvitationService, type InvitationService, type InvitationsState } from '../src/index.ts'

const IDS = [
  '12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN',
  '12D3KooWHHzSeKaY8xuZVzkLbKFfvNgPPeKhFBGrMbNzbm5akpqu',
]
const MANIFEST = 'head.body.signature'
const DAY = 86_400_000

const stops: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

/** Starts a requester and a volunteer on an in-memory mesh with realistic addresses. */
async function setUp(addresses?: string[]) {
  const time = new VirtualTime()
  const network = createMemoryMeshNetwork({ clock: time, timers: time })
  const dialled: string[] = []
  const forgotten: string[] = []
  const answers = new Map<string, 'yes' | 'no'>()
  const pages = new Map<string, string>()
  const make = async (id: string) => {
    const mesh = network.node(id as Mesh['self'], { topics: new Map() })
    await mesh.start()
    let kept: InvitationsState | undefined
    const facade = {
      self: mesh.self,
      peers: () => mesh.peers(),
      request: (...args: Parameters<Mesh['request']>) => mesh.request(...args),
      handle: mesh.handle.bind(mesh),
      addresses: () => addresses ?? [`/ip4/9.9.9.${IDS.indexOf(id)}/tcp/4001/p2p/${id}`],
      forget: (peer: string) => void forgotten.push(peer),
      dial: async (address: string) => {
        dialled.push(address)
        const to = multiaddr(address).getComponents().at(-1)?.value as string
        return mesh.dial(`/memory/${to}/p2p/${to}`)
      },
    }
    const open = async (): Promise<InvitationService> => {
      const invitations = createInvitationService({
        mesh: facade,
        clock: time,
        timers: time,
        logger: silentLogger,
        answerTo: (id) => answers.get(id) ?? 'none',
        download: async (address) => pages.get(address) ?? Promise.reject(new Error(`no page at ${address}`)),
        memory: { read: () => kept, write: (all) => (kept = all) },
      })
      await invitations.start()
      stops.push(() => invitations.stop())
      return invitations
    }
    return { mesh, open }
  }
  return {
    time,
    dialled,
    forgotten,
    answers,
    pages,
    requester: await make(IDS[0] as string),
    volunteer: await make(IDS[1] as string),
  }
}

const codeOf = (promise: Promise<unknown>): Promise<string | undefined> =>
  promise.then(
    () => 'nothing',
    (error: unknown) => errorCode(error),
  )

describe('invitations', () => {
  it('DIS-4 resolves a short link to its manifest until the invitation expires, even after the requester restarts', async () => {
    const { time, requester, volunteer } = await setUp()
    const first = await requester.open()
    const { code, link } = first.add({ id: 'a', manifest: MANIFEST, until: time.now() + DAY })
    const reader = await volunteer.open()
    expect(await reader.open(link)).toMatchObject({ manifest: MANIFEST })
    expect(await reader.open(code)).toMatchObject({ manifest: MANIFEST })
    await first.stop()
    const second = await requester.open()
    expect(second.own()).toMatchObject([{ id: 'a', code, reach: 'internet' }])
    expect(await reader.open(code)).toMatchObject({ manifest: MANIFEST })
    await time.advance(DAY)
    expect(second.own()).toEqual([])
    expect(await codeOf(reader.open(code))).toBe('invitation/unknown')
    await requester.mesh.stop()
    expect(await codeOf(reader.open(code))).toBe('invitation/unreachable')
  })

  it('DIS-4 dials again if the connection is lost while it fetches an invitation', async () => {
    const { time, dialled, requester, volunteer } = await setUp()
    const { code } = (await requester.open()).add({ id: 'a', manifest: MANIFEST, until: time.now() + DAY })
    const reader = await volunteer.open()
    vi.spyOn(volunteer.mesh, 'request').mockRejectedValueOnce(new AskeeError('mesh/unreachable', 'lost'))
    expect(await reader.open(code)).toMatchObject({ manifest: MANIFEST })
    expect(dialled).toHaveLength(2)
  })

  it("DIS-6 explains that a code with a private address works only in the project's own network", async () => {
    const { time, requester, volunteer } = await setUp([`/ip4/192.168.5.2/tcp/4001/p2p/${IDS[0]}`])
    const { code } = (await requester.open()).add({ id: 'a', manifest: MANIFEST, until: time.now() + DAY })
    await requester.mesh.stop()
    await expect((await volunteer.open()).open(code)).rejects.toMatchObject({
      code: 'invitation/unreachable',
      message: expect.stringContaining("works only in the project's own network"),
      details: { reason: 'own-network' },
    })
  })

  it('NET-4 names the relay in the code and the link, however many direct addresses there are', async () => {
    const addresses = [1, 2, 3, 4].map((port) => `/ip4/9.9.9.9/tcp/${port}/p2p/${IDS[0]}`)
    const { time, requester, volunteer } = await setUp(addresses)
    const [own, reader] = [await requester.open(), await volunteer.open()]
    const add = () => own.add({ id: 'a', manifest: MANIFEST, until: time.now() + DAY })
    expect(add().route).toBe('direct')
    const relayed = `/ip6/2a10::1/tcp/4001/p2p/${IDS[1]}/p2p-circuit/p2p/${IDS[0]}`
    addresses.push(relayed)
    const { code, link, route } = add()
    expect([route, (await reader.open(code)).peers]).toEqual(['relay', [relayed]])
    expect((await reader.open(link)).peers.slice(0, 2)).toEqual([addresses[0], relayed])
  })

  it('NET-9 names each relay once, without characters that could disguise it', async () => {
    const reader = await (await setUp()).volunteer.open()
    const over = (host: string, relay: number) => `${host}/tcp/1/p2p/${IDS[relay]}/p2p-circuit/p2p/${IDS[0]}`
    reader.remember(
      'a',
      [over('/ip4/10.0.0.1', 0), over('/ip4/9.9.9.9', 0), over('/dns4/a\u202eb.example', 1)],
      DAY,
    )
    expect(reader.intermediariesOf('a').relays).toEqual(['9.9.9.9', 'a?b.example'])
  })

  it('NET-4 keeps dialing over a private relay while the consent lasts', async () => {
    const { time, dialled, answers, volunteer } = await setUp()
    const reader = await volunteer.open()
    answers.set('a', 'yes')
    reader.remember('a', [`/ip4/10.0.0.1/tcp/1/p2p/${IDS[1]}/p2p-circuit/p2p/${IDS[0]}`], time.now())
    await reader.meet()
    await reader.meet()
    answers.set('a', 'no')
    await reader.meet()
    expect([dialled.length, reader.peersOf('a')]).toEqual([2, []])
  })

  it('DIS-4 refuses the code and the link of a withdrawn invitation, also after a restart', async () => {
    const { time, requester, volunteer } = await setUp()
    const [own, reader] = [await requester.open(), await volunteer.open()]
    const { code, link, until } = own.add({ id: 'ab', manifest: MANIFEST, until: time.now() + DAY })
    own.add({ id: 'ac', manifest: 'other', until })
    reader.remember('ab', (await reader.open(link)).peers, until)
    const agree = () => codeOf(reader.assertNotWithdrawn('ab', MANIFEST, requester.mesh.self))
    expect(await agree()).toBe('nothing')
    expect(() => own.withdraw('a')).toThrow('More than one')
    own.withdraw('ab')
    await own.stop()
    expect((await requester.open()).own()).toMatchObject([{ id: 'ac' }])
    expect([await codeOf(reader.open(code)), await agree()]).toEqual([
      'invitation/unknown',
      'invitation/unknown',
    ])
  })

  it('DIS-4 falls back to the invitation’s web page when the inviting node is offline', async () => {
    const { time, pages, requester, volunteer } = await setUp()
    const [own, reader] = [await requester.open(), await volunteer.open()]
    const add = (id: string) =>
      own.add({ id, manifest: `head.${id}.${'s'.repeat(86)}`, until: time.now() + DAY })
    const [{ code, link, manifest }, other] = [add('a'), add('b')]
    const page = 'https://lab.example/help/'
    const scanned = `${page}#${code.toLowerCase()}`
    expect(await reader.open(scanned)).toMatchObject({ manifest })
    await requester.mesh.stop()
    expect(await codeOf(reader.open(scanned))).toBe('invitation/unreachable')
    pages.set(page, `<script>{"link":"${link}"}</script>`)
    for (const text of [scanned, `${page}#askee`]) expect(await reader.open(text)).toMatchObject({ manifest })
    // Any QR code may contain a web address, and scanning it must not cause a request.
    expect(await codeOf(reader.open(page))).toBe('invitation/not-askee')
    pages.set(page, other.link)
    for (const text of [scanned, `${page}#${encodeURIComponent(code)}`])
      expect(await codeOf(reader.open(text))).toBe('invitation/forged')
  })

  it('DIS-4 CON-1 starts dialing an invitation’s bootstrap peers only after the user agrees', async () => {
    const { time, dialled, answers, requester, volunteer } = await setUp()
    const { link } = (await requester.open()).add({ id: 'a', manifest: MANIFEST, until: time.now() + DAY })
    await requester.mesh.stop()
    const reader = await volunteer.open()
    const { peers } = await reader.open(link)
    reader.remember('a', peers, time.now() + DAY)
    await time.advance(600_000)
    // Before consent nothing is dialed, so the link's author learns nothing and cannot probe addresses.
    expect(dialled).toEqual([])
    answers.set('a', 'yes')
    await reader.meet()
    expect([dialled, volunteer.mesh.peers()]).toEqual([peers, []])
    await requester.mesh.start()
    await time.advance(60_000)
    expect(volunteer.mesh.peers()).toEqual([requester.mesh.self])
    const before = dialled.length
    await time.advance(180_000)
    expect(dialled.length).toBe(before)
  })

  it('NET-7 forgets a peer once no open invitation leads to it', async () => {
    const { time, forgotten, answers, requester, volunteer } = await setUp()
    const reader = await volunteer.open()
    for (const id of ['a', 'b']) {
      answers.set(id, 'yes')
      reader.remember(id, [`/ip4/20.0.0.1/tcp/1/p2p/${requester.mesh.self}`], time.now() + 600_000)
    }
    for (const id of ['a', 'b']) {
      expect(forgotten).toEqual([])
      answers.set(id, 'no')
      await time.advance(60_000)
    }
    expect(forgotten).toEqual([requester.mesh.self])
    // The user can return while the invitation is valid.
    expect(reader.peersOf('a')).toHaveLength(1)
    await time.advance(600_000)
    expect([reader.peersOf('a'), forgotten.length]).toEqual([[], 1])
  })

  it('DIS-4 CON-1 dials at most four bootstrap peers, and only while the consent lasts', async () => {
    const { time, dialled, answers, requester, volunteer } = await setUp()
    await requester.mesh.stop()
    const reader = await volunteer.open()
    const peers = [1, 2, 3, 4, 5].map((host) => `/ip4/192.168.1.${host}/tcp/80/p2p/${IDS[0]}`)
    answers.set('a', 'yes')
    reader.remember('a', peers, time.now() + DAY)
    await time.advance(60_000)
    expect(dialled).toEqual(peers.slice(0, 4))
    answers.set('a', 'no')
    await time.advance(600_000)
    expect(dialled.length).toBe(4)
  })
})
