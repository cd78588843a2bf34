/** Tools for the tests which show that no input on a listener ends the process. */
import type { Socket } from 'node:net'
import { setImmediate } from 'node:timers/promises'
import * as fc from 'fast-check'
import { expect, onTestFinished } from 'vitest'

/** Generates random bytes, and copies of valid samples in which a few places are overwritten, inserted or deleted. */
export function mutationsOf(...samples: readonly (string | Uint8Array)[]): fc.Arbitrary<Buffer> {
  const edit = fc.tuple(fc.nat(), fc.nat(4), fc.uint8Array({ maxLength: 4 }))
  const mutated = fc
    .tuple(fc.constantFrom(...samples), fc.array(edit, { maxLength: 3 }))
    .map(([sample, edits]) =>
      edits.reduce((bytes, [place, removed, inserted]) => {
        const at = place % (bytes.length + 1)
        return Buffer.concat([bytes.subarray(0, at), inserted, bytes.subarray(at + removed)])
      }, Buffer.from(sample)),
    )
  const random = fc.uint8Array({ maxLength: 600, size: 'max' }).map((bytes) => Buffer.from(bytes))
  return fc.oneof({ arbitrary: mutated, weight: 5 }, { arbitrary: random, weight: 1 })
}

/** Returns a function that fails if, since this call, an exception or a rejection would have ended the process. */
export function watchForCrashes(): () => Promise<void> {
  const crashes: unknown[] = []
  const record = (error: unknown): void => void crashes.push(error)
  process.on('uncaughtException', record).on('unhandledRejection', record)
  onTestFinished(() => void process.off('uncaughtException', record).off('unhandledRejection', record))
  return async () => {
    await setImmediate()
    expect(crashes.map((error) => (error as Error).stack ?? error)).toEqual([])
  }
}

/** Calls `send` with generated inputs, and fails if it does or if the process would have ended. */
export async function expectToSurvive<T>(
  inputs: fc.Arbitrary<T>,
  numRuns: number,
  send: (input: T) => Promise<unknown>,
): Promise<void> {
  const expectNoCrash = watchForCrashes()
  const property = fc.property(inputs, (input) =>
    send(input)
      .finally(expectNoCrash)
      .then(() => true),
  )
  await fc.assert(property, { numRuns, endOnFailure: true })
}

/** Whether a client waits for a response or drops its connection at once. */
export const endings: fc.Arbitrary<'wait' | 'drop'> = fc.constantFrom('wait', 'drop')

/** Sends bytes and closes the socket. Returns the start of the response, which is empty if there is none. */
export function exchange(
  socket: Socket,
  bytes: string | Uint8Array,
  ending: 'wait' | 'drop' | 'keep-open' = 'keep-open',
): Promise<string> {
  return new Promise<string>((resolve) => {
    socket.on('error', () => {}).once('close', () => resolve(''))
    socket.once('data', (response) => resolve(response.toString('latin1')))
    socket.write(bytes, () => {
      if (ending === 'wait') socket.end()
      else if (ending === 'drop') drop(socket)
    })
  }).finally(() => socket.destroy())
}

function drop(socket: Socket): void {
  // Only a plain TCP socket can be reset.
  if (socket.remotePort === undefined || 'encrypted' in socket) socket.destroy()
  else socket.resetAndDestroy()
}

/** Encodes an HTTP request. */
export function httpRequest(line: string, headers: Record<string, string> = {}, body = ''): string {
  const fields = Object.entries({ host: 'localhost', 'content-length': Buffer.byteLength(body), ...headers })
  return `${line} HTTP/1.1\r\n${fields.map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n${body}`
}

export const WEBSOCKET_REQUEST: string = httpRequest('GET /', {
  connection: 'upgrade',
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': 'AAAAAAAAAAAAAAAAAAAAAA==',
})

/** Requests that take the different paths through Node's HTTP server. */
export const HTTP_SAMPLES: readonly string[] = [
  httpRequest('GET /%zz/../%00?a=%'),
  httpRequest('HEAD /').repeat(6),
  httpRequest('CONNECT localhost:1'),
  httpRequest('POST /', { expect: '100-continue' }, 'body'),
  httpRequest('GET /', { expect: 'other' }),
  'POST / HTTP/1.1\r\nhost: localhost\r\ntransfer-encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n',
  'GET / HTTP/1.0\r\n\r\n',
  WEBSOCKET_REQUEST,
  WEBSOCKET_REQUEST.replace('host:', 'x-forwarded-for: fe80::1%1\r\nhost:'),
]
