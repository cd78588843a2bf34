/**
 * Carries many connections over the standard input and output of one ssh command, so that the user logs in only once. Each
 * connection is an HTTP/2 stream. Its path is `/control` for the control socket, or `/PORT` for the window's loopback port.
 */
import { type ClientHttp2Session, connect as connectHttp2, performServerHandshake } from 'node:http2'
import { connect } from 'node:net'
import { Duplex, finished, type Readable, type Writable } from 'node:stream'
import { assertOwnSocket } from '@askee/client/http'
import { errorCode } from '@askee/core'
import { MIB } from '@askee/core/units'

/** Precedes the first frame. Whatever the login shell prints before it is skipped. */
export const GREETING = 'askee-stdio/1\n'
/** HTTP/2's default window of 64 KiB would allow only that much data per round trip. */
const STREAM_WINDOW_BYTES = 4 * MIB
const SESSION_WINDOW_BYTES = 64 * MIB
const OPTIONS = { settings: { initialWindowSize: STREAM_WINDOW_BYTES }, maxSessionMemory: 1024 }

/**
 * Joins two pipes without back-pressure; the flow-control windows bound the buffers. Node's HTTP/2 does not read while a write is
 * pending, so two ends that both waited for a full pipe would deadlock.
 */
function createChannel(input: Readable, output: Writable): Duplex {
  const channel = new Duplex({
    read: () => void input.resume(),
    write(chunk, _encoding, done) {
      output.write(chunk)
      done()
    },
  })
  input.on('data', (chunk) => channel.push(chunk))
  for (const pipe of [input, output]) finished(pipe, () => channel.destroy())
  return channel
}

/** The client's end. The greeting must have been read from `input`. */
export function openSession(input: Readable, output: Writable): ClientHttp2Session {
  const channel = createChannel(input, output)
  const session = connectHttp2('http://askee', { ...OPTIONS, createConnection: () => channel })
  return session.once('connect', () => session.setLocalWindowSize(SESSION_WINDOW_BYTES))
}

/** The server's end. It responds with status 502 if nothing listens at a stream's target, and 403 for another user's socket. */
export function serveSession(input: Readable, output: Writable, controlSocket: string): void {
  output.write(GREETING)
  const channel = createChannel(input, output)
  const session = performServerHandshake(channel, OPTIONS)
  session.setLocalWindowSize(SESSION_WINDOW_BYTES)
  session.on('error', () => channel.destroy())
  session.on('stream', async (stream, headers) => {
    const port = Number(headers[':path']?.slice(1))
    const respond = (status: number): void => {
      if (!stream.headersSent && !stream.destroyed && !stream.closed) stream.respond({ ':status': status })
    }
    stream.on('error', () => stream.destroy())
    try {
      if (Number.isNaN(port)) await assertOwnSocket(controlSocket)
    } catch (error) {
      return respond(errorCode(error) === 'client/foreign-socket' ? 403 : 502)
    }
    const socket = Number.isNaN(port) ? connect(controlSocket) : connect(port, '127.0.0.1')
    socket.once('connect', () => respond(200)).once('error', () => respond(502))
    splice(stream, socket)
  })
}

/** Copies data in both directions. When one side closes, the other is ended after its buffered data is sent. */
export function splice(one: Duplex, other: Duplex): void {
  const forward = (from: Duplex, to: Duplex): void => {
    finished(from, () => to.unpipe(from).end().resume())
    from.pipe(to)
  }
  forward(one, other)
  forward(other, one)
}
