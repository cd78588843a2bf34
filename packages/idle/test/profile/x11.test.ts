import type { AddressInfo } from 'node:net'
import { createServer, type Socket } from 'node:net'
import { VirtualTime } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { createX11InputAdapter } from '../../src/profile/input/x11.ts'

/** TCP port of X display 0. */
const FIRST_PORT = 6000

it('GOV-2 GOV-3 drops the connection to a hung X display and reconnects for the next reading', async () => {
  const connections: Socket[] = []
  const server = createServer((socket) => void connections.push(socket.resume()))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  const time = new VirtualTime()
  const adapter = createX11InputAdapter(`127.0.0.1:${port - FIRST_PORT}`, time)
  for (const count of [1, 2]) {
    const reading = adapter.read(time.now())
    await expect.poll(() => connections.length).toBe(count)
    await time.advance(3000)
    expect(await reading).toBeNull()
    await expect.poll(() => connections.every(({ closed }) => closed)).toBe(true)
  }
  adapter.close()
  await new Promise((resolve) => server.close(resolve))
})
