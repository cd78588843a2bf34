import { type NodeId, systemRandom, systemTimers } from '@askee/core'
import { createIdentity } from '@askee/keys'
import type { Connection, Libp2p } from '@libp2p/interface'
import { expect, it } from 'vitest'
import type { Offences } from '../src/offences.ts'
import type { RelayPaths } from '../src/reach/relay-paths.ts'
import { Requests } from '../src/requests/requests.ts'
import type { Serving } from '../src/requests/serving.ts'

const [self, other] = [createIdentity(systemRandom).id, createIdentity(systemRandom).id]

function closedWhileOpened(): Error {
  return Object.assign(new Error('Remote closed connection during opening'), {
    name: 'ConnectionClosedError',
  })
}

/** Asks over a libp2p that says these things, one a dial; what came of it, and how often it was dialled. */
async function ask(dials: readonly (Error | Partial<Connection>)[]): Promise<[string, number]> {
  let count = 0
  const dial = async (): Promise<unknown> => {
    const said = dials[count++]
    if (said instanceof Error) throw said
    return said
  }
  const paths = {
    best: () => undefined,
    unlessReplaced: (_: Connection, opening: unknown) => opening,
  } as unknown as RelayPaths
  const requests = new Requests(
    self,
    { dial } as unknown as Libp2p,
    paths,
    {} as Serving,
    {} as Offences,
    systemTimers,
  )
  const answer = requests.request(other as NodeId, '/askee/test/echo/1', new Uint8Array(), {})
  return [await answer.then(String, ({ message }) => message), count]
}

it('NET-5 dials once more a peer whose connection was closed while it was opened, and nobody else', async () => {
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
