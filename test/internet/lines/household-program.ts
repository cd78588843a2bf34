/**
 * The household's other traffic, inside a simulated internet. Each mode prints one number, and ends when stdin closes.
 * - `serve HOST`: the server for the other modes; prints 0 once it listens
 * - `up HOST BYTES`, `down HOST BYTES`: the seconds that one TCP transfer takes
 * - `rate HOST SECONDS`: the Mbit/s of a download
 * - `ping HOST SECONDS`: the median round trip in milliseconds
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'

const PORTS = { up: 9001, down: 9002, ping: 9003 }
const ZEROS = Buffer.alloc(65_536)
const [mode = '', host = '', argument] = process.argv.slice(2)
const amount = Number(argument)

function* zeros(bytes: number): Generator<Buffer> {
  for (let left = bytes; left > 0; left -= ZEROS.length) yield ZEROS.subarray(0, left)
}

function send(socket: Socket, bytes: number): Socket {
  return Readable.from(zeros(bytes)).pipe(socket)
}

function download(bytes: number): Socket {
  const socket = connect(PORTS.down, host)
  socket.write(`${bytes}`)
  return socket.resume()
}

async function secondsUntilEnd(socket: Socket): Promise<number> {
  const start = performance.now()
  await once(socket.resume(), 'end')
  return (performance.now() - start) / 1000
}

const MODES: Readonly<Record<string, () => Promise<number>>> = {
  async serve() {
    const echo = createSocket('udp4', (data, from) => void echo.send(data, from.port, from.address))
    const servers = [
      echo.bind(PORTS.ping, host),
      createServer((socket) => socket.on('error', () => {}).resume()).listen(PORTS.up, host),
      createServer((socket) =>
        socket.on('error', () => {}).once('data', (size) => send(socket, Number(`${size}`))),
      ).listen(PORTS.down, host),
    ]
    await Promise.all(servers.map((server) => once(server, 'listening')))
    return 0
  },
  up: () => secondsUntilEnd(send(connect(PORTS.up, host), amount)),
  down: () => secondsUntilEnd(download(amount)),
  async rate() {
    const socket = download(Number.POSITIVE_INFINITY)
    const start = performance.now()
    await sleep(amount * 1000)
    return (socket.bytesRead * 8) / 1000 / (performance.now() - start)
  },
  async ping() {
    const times: number[] = []
    const socket = createSocket('udp4', (sent) => times.push(performance.now() - Number(`${sent}`)))
    setInterval(() => socket.send(`${performance.now()}`, PORTS.ping, host), 100)
    await sleep(amount * 1000)
    return times.sort((a, b) => a - b)[times.length >> 1] ?? Number.POSITIVE_INFINITY
  },
}

process.stdin.resume().once('end', () => process.exit())
process.stdout.write(`${await MODES[mode]?.()}\n`)
