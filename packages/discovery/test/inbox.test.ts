import { errorCode, type NodeId, systemRandom as random, utf8 } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { DAY } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { InboxComponents } from '../src/inbox/inbox.ts'
import {
  buildFullLink,
  createInbox,
  deliverInvitation,
  signReadinessCode,
  verifyReadinessCode,
} from '../src/index.ts'
import { readLinkFromFile, renderQrPng } from '../src/pictures/index.ts'

const volunteer = createIdentity(random)
const FULL = 'invitation/inbox-full'
const CLOSED = 'invitation/not-ready'

async function setUp() {
  const time = new VirtualTime()
  const network = createMemoryMeshNetwork()
  const join = async (id: NodeId = createIdentity(random).id) => {
    const mesh = network.node(id, { topics: new Map() })
    await mesh.start()
    return mesh
  }
  const waiting = new Set<string>()
  let stored: ReturnType<InboxComponents['memory']['read']>
  const components: InboxComponents = {
    mesh: await join(volunteer.id),
    clock: time,
    random,
    memory: {
      read: () => stored,
      write(state) {
        stored = state
      },
    },
    store: {
      has: () => false,
      isWaiting: (id) => waiting.has(id),
      add(_sender, manifest) {
        waiting.add(manifest)
        return manifest
      },
    },
  }
  const inbox = createInbox(components)
  await inbox.start()
  const signal = { node: volunteer.id, ticket: inbox.open(), peers: [] }
  let count = 0
  const send = async (from = join()) =>
    deliverInvitation(
      await from,
      signal,
      buildFullLink(`manifest.${count++}`, []),
      new AbortController().signal,
    ).then(() => 'delivered', errorCode)
  const restart = () => inbox.stop().then(() => createInbox(components).start())
  return { time, inbox, waiting, join, send, restart }
}

describe('the inbox', () => {
  it('DIS-5 takes four invitations a day and holds eight, from any number of identities and across a restart', async () => {
    const { time, waiting, send, restart } = await setUp()
    const flood = () => Promise.all(Array.from({ length: 10 }, () => send())).then(() => waiting.size)
    expect(await flood()).toBe(4)
    await restart()
    expect(await send()).toBe(FULL)
    await time.advance(DAY)
    expect(await flood()).toBe(8)
    await time.advance(DAY)
    expect(await flood()).toBe(8)
    waiting.clear()
    expect(await send()).toBe('delivered')
  })

  it("DIS-5 takes a sender's next invitation only after an answer and a day", async () => {
    const { time, waiting, join, send } = await setUp()
    const sender = join()
    await send(sender)
    waiting.clear()
    expect(await send(sender)).toBe(FULL)
    await time.advance(DAY)
    expect(await send(sender)).toBe('delivered')
    await time.advance(DAY)
    expect(await send(sender)).toBe(FULL)
  })

  it('DIS-5 remembers a blocked sender after a restart', async () => {
    const { inbox, join, send, restart } = await setUp()
    const sender = join()
    inbox.setBlocked((await sender).self, true)
    await restart()
    expect([await send(sender), await send()]).toEqual([CLOSED, 'delivered'])
  })

  it('DIS-5 refuses the signals from before it was closed, even after it reopens', async () => {
    const { inbox, send } = await setUp()
    inbox.close()
    expect(await send()).toBe(CLOSED)
    inbox.open()
    expect(await send()).toBe(CLOSED)
  })
})

describe('a readiness code', () => {
  const relay = `/dns4/relay.example.edu/tcp/443/wss/p2p/${createIdentity(random).id}/p2p-circuit/p2p/${volunteer.id}`
  const signal = { node: volunteer.id, ticket: 'ab'.repeat(16), peers: [relay] }
  const code = signReadinessCode(volunteer, signal.ticket, signal.peers, DAY)

  it('DIS-1 is read from a picture, from a quoted e-mail and from UTF-16', () => {
    const quoted = code.toLowerCase().replace(/.{70}/g, '$&\r\n> ')
    for (const file of [
      renderQrPng(code),
      utf8(`Here it is:\n> ${quoted}\n\nRegards`),
      Buffer.from(`\ufeff${code}`, 'utf16le'),
    ])
      expect(verifyReadinessCode(readLinkFromFile(file), DAY)).toEqual(signal)
  })

  it('DIS-2 is refused if it is stale or dated in the future', () => {
    for (const now of [0, 400 * DAY])
      expect(() => verifyReadinessCode(code, now)).toThrow('more than a year old')
  })

  it('DIS-2 is refused if any character was changed or lost', async () => {
    await fc.assert(
      fc.property(fc.nat(code.length - 2), fc.constantFrom('', 'A', '7', 'é'), (at, character) => {
        fc.pre(code[at] !== character)
        expect(() => verifyReadinessCode(code.slice(0, at) + character + code.slice(at + 1), DAY)).toThrow(
          expect.objectContaining({ code: expect.stringMatching(/^invitation/) }),
        )
      }),
    )
  })
})
