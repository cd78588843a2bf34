/** Tests the standard idle protocol against a scripted compositor. packages/freezer tests real compositors. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { VirtualTime } from '@askee/core/testing'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createWaylandInputAdapter } from '../../src/profile/input/wayland.ts'
import { decodeMessages, encodeMessage } from '../../src/profile/input/wayland-wire.ts'

const THRESHOLD = 5000
const [IDLED, RESUMED] = [encodeMessage(6, 0), encodeMessage(6, 1)]
const listing = (protocol: string, version: number): Buffer =>
  Buffer.concat([
    encodeMessage(2, 0, 11, 'wl_seat', 7),
    encodeMessage(2, 0, 12, protocol, version),
    encodeMessage(3, 0, 0),
  ])

async function compositor(greeting: Buffer) {
  const folder = mkdtempSync(join(tmpdir(), 'askee-wayland-'))
  let client: Socket | undefined
  let received = Buffer.alloc(0)
  const server = createServer((socket) => {
    client = socket.on('error', () => undefined)
    socket.on('data', (chunk: Buffer) => (received = Buffer.concat([received, chunk])))
    socket.write(greeting)
  })
  await once(server.listen(join(folder, 'socket')), 'listening')
  const time = new VirtualTime()
  const adapter = createWaylandInputAdapter({ clock: time, timers: time }, join(folder, 'socket'), THRESHOLD)
  onTestFinished(() => {
    adapter.close()
    server.close()
    rmSync(folder, { recursive: true })
  })
  return {
    time,
    read: () => adapter.read(time.now()),
    send: (bytes: Buffer) => client?.write(bytes),
    requests: () => received,
  }
}

describe.skipIf(process.platform !== 'linux')('the Wayland adapter', () => {
  it.each([
    [1, 1],
    [3, 2],
  ])('GOV-2 tracks the last input time with version %i of ext-idle-notify', async (offered, request) => {
    const { time, read, send, requests } = await compositor(listing('ext_idle_notifier_v1', offered))
    expect(await read()).toBe(time.now())
    await expect.poll(() => requests().includes(encodeMessage(5, request, 6, THRESHOLD, 4))).toBe(true)
    await time.advance(THRESHOLD)
    send(Buffer.concat([IDLED, RESUMED]))
    await expect.poll(read).toBe(time.now())
    await time.advance(60_000)
    expect(await read()).toBe(time.now())
    send(IDLED)
    await expect.poll(read).toBe(time.now() - THRESHOLD)
  })

  it('GOV-2 counts the user as active when the compositor’s first idle event is overdue', async () => {
    const { time, read, send } = await compositor(listing('ext_idle_notifier_v1', 1))
    await read()
    await time.advance(60_000)
    send(encodeMessage(7, 0, 0))
    await expect.poll(read).toBe(time.now())
  })

  it.each([
    ['has no idle protocol', listing('wl_output', 1)],
    ['sends an empty header', Buffer.alloc(8)],
    ['sends a truncated name', encodeMessage(2, 0, 1, 1000)],
  ])('GOV-2 reports no input source if the compositor %s', async (_, greeting) => {
    expect(await (await compositor(greeting)).read()).toBe('absent')
  })

  it('GOV-2 reports no input source if the compositor hangs', async () => {
    const { time, read } = await compositor(Buffer.alloc(0))
    const reading = read()
    await time.advance(3000)
    expect(await reading).toBe('absent')
  })

  it('GOV-2 decodes the same messages wherever the stream is split', () => {
    const bytes = listing('ext_idle_notifier_v1', 1)
    for (let at = 0; at <= bytes.length; at++) {
      const first = decodeMessages(bytes.subarray(0, at))
      const second = decodeMessages(Buffer.concat([first.rest, bytes.subarray(at)]))
      expect([...first.messages, ...second.messages]).toEqual(decodeMessages(bytes).messages)
    }
  })
})
