import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { networkInterfaces } from 'node:os'
import { describe, expect, it } from 'vitest'
import { otherProgramsMbps } from '../../src/profile/load/traffic.ts'
import { createOwnTrafficCounter, isRemoteAddress, meterSocket } from '../../src/profile/own-traffic.ts'

describe('the traffic of other programs', () => {
  it('GOV-1 is the total minus our own traffic, and never negative', () => {
    expect(otherProgramsMbps(10_000_000, 0, 10_000)).toBe(8)
    expect(otherProgramsMbps(11_000_000, 10_000_000, 10_000)).toBe(0)
    expect(otherProgramsMbps(21_000_000, 10_000_000, 10_000)).toBe(8)
    expect(otherProgramsMbps(0, 10_000_000, 10_000)).toBe(0)
    expect(otherProgramsMbps(1, 0, 0)).toBeNull()
  })

  it('GOV-1 does not count connections to a local address as our own traffic', async () => {
    for (const own of Object.values(networkInterfaces()).flat()) {
      expect(isRemoteAddress(own?.address)).toBe(false)
      if (own?.family === 'IPv4') expect(isRemoteAddress(`::ffff:${own.address}`)).toBe(false)
    }
    for (const other of ['192.0.2.7', '::ffff:192.0.2.7', '2001:db8::7'])
      expect(isRemoteAddress(other)).toBe(true)

    const traffic = createOwnTrafficCounter()
    const server = createServer((socket) => socket.pipe(socket)).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
    socket.write('nobody else hears this')
    await once(socket, 'data')
    expect(traffic.bytes()).toBe(0)
    socket.destroy()
    server.close()
    traffic.close()
  })
})

it('NET-7 our own traffic includes packet headers, which outweigh small messages but not large ones', async () => {
  const server = createServer({ noDelay: true }, (socket) => socket.pipe(socket)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const socket = connect({ port: (server.address() as AddressInfo).port, host: '127.0.0.1', noDelay: true })
  await once(socket, 'connect')
  const read = meterSocket(socket)
  const echo = async (size: number, times: number): Promise<number> => {
    const before = read()
    for (let i = 0; i < times; i++) {
      const expected = socket.bytesRead + size
      socket.write(Buffer.alloc(size))
      while (socket.bytesRead < expected) await once(socket, 'data')
    }
    return (read() - before) / (2 * size * times)
  }
  expect(await echo(30, 20)).toBeGreaterThan(3)
  expect(await echo(1e6, 1)).toBeCloseTo(1.07, 1)
  socket.destroy()
  server.close()
})
