import { type Clock, type NodeId, systemClock, systemRandom, systemTimers } from '@askee/core'
import { createIdentity } from '@askee/keys'
import type { Connection, Libp2p } from '@libp2p/interface'
import { expect, it } from 'vitest'
import { BUSY_PEER_BACKOFF_MS } from '../src/defaults.ts'
import type { PeerPenalties } from '../src/peer-penalties.ts'
import type { RelayFailover } from '../src/reach/relay-failover.ts'
import { RequestService } from '../src/requests/requests.ts'
import type { RequestDispatcher } from '../src/requests/serving.ts'

const [self, other] = [createIdentity(systemRandom).id, createIdentity(systemRandom).id]

function closedWhileOpened(): Error {
  return Object.assign(new Error('Remote closed connection during opening'), {
    name: 'ConnectionClosedError',
  })
}

/**
 * Sends a request through a fake libp2p with one scripted result per dial. Returns the outcome and the number of dials.
 */
async function ask(dials: readonly (Error | Partial<Connection>)[]): Promise<[string, number]> {
  return createAsker(dials)()
}

function createAsker(
  dials: readonly (Error | Partial<Connection>)[],
  clock: Clock = systemClock,
): () => Promise<[string, number]> {
  let count = 0
  const dial = async (): Promise<unknown> => {
    const result = dials[count++]
    if (result instanceof Error) throw result
    return result
  }
  const paths = {
    best: () => undefined,
    unlessReplaced: (_: Connection, opening: unknown) => opening,
  } as unknown as RelayFailover
  const requests = new RequestService(self, {
    paths: { untilConnected: async () => {} },
    libp2p: { dial } as unknown as Libp2p,
    failover: paths,
    dispatcher: {} as RequestDispatcher,
    peers: { beginRequest: () => () => {} },
    offences: {} as PeerPenalties,
    timers: systemTimers,
    clock,
    random: systemRandom,
  })
  return async () => {
    const answer = requests.request(other as NodeId, '/askee/test/echo/1', new Uint8Array(), {})
    return [await answer.then(String, ({ message }) => message), count]
  }
}

it('NET-5 a request redials its peer only if the first connection closed before the request stream was open', async () => {
  const refused = new Error('refused')
  const closing = {
    status: 'closing',
    newStream: () => Promise.reject(new Error('it closes')),
  } as const
  const open = { status: 'open', newStream: () => Promise.reject(new Error('no such protocol')) } as const
  expect(await ask([closedWhileOpened(), refused])).toEqual([expect.stringContaining('refused'), 2])
  expect(await ask([closing, refused])).toEqual([expect.stringContaining('refused'), 2])
  expect(await ask([closedWhileOpened(), closing, refused])).toEqual([
    expect.stringContaining('it closes'),
    2,
  ])
  expect(await ask([refused, open])).toEqual([expect.stringContaining('refused'), 1])
  expect(await ask([open, refused])).toEqual([expect.stringContaining('no such protocol'), 1])
})

it('NET-7 requests do not dial a busy peer again until a backoff has passed', async () => {
  let now = 0
  const [refused, busy] = [new Error('refused'), new Error('could not negotiate /noise')]
  const request = createAsker([refused, busy, refused], { ...systemClock, monotonic: () => now })
  expect([(await request())[1], (await request())[1]]).toEqual([1, 2])
  expect(await request()).toEqual([expect.stringContaining('too many new connections'), 2])
  now += 2 * BUSY_PEER_BACKOFF_MS
  expect((await request())[1]).toBe(3)
})
