import { AskeeError, errorCode, fromUtf8, type Mesh, utf8 } from '@askee/core'
import { createMemoryMeshNetwork, overrideMethods, VirtualTime } from '@askee/core/testing'
import { afterEach } from 'vitest'
import {
  type SessionNode,
  type SessionNodeInit,
  startSessionNode,
  TEST_PROTOCOL,
  TEST_PROTOCOL_LIMITS,
} from './session-node.ts'

export const MINUTE = 60_000
export const HOUR = 60 * MINUTE
const nodes: SessionNode[] = []
afterEach(async () => {
  for (const node of nodes.splice(0)) await node.stop()
})

/** A clock that is off by `by` milliseconds. */
export function withClockOffset(time: VirtualTime, by: number): VirtualTime {
  return overrideMethods(time, { now: () => time.now() + by })
}

export interface SessionTestNetwork {
  readonly time: VirtualTime
  readonly network: ReturnType<typeof createMemoryMeshNetwork>
  node(init?: SessionNodeInit & { clockOff?: number }): Promise<SessionNode>
}

export function createSessionTestNetwork(): SessionTestNetwork {
  const time = new VirtualTime(1_700_000_000_000)
  const network = createMemoryMeshNetwork({ timers: time, clock: time })
  return {
    time,
    network,
    async node({ clockOff = 0, ...init } = {}) {
      const made = await startSessionNode(
        withClockOffset(time, clockOff),
        ({ id }, topics) => network.node(id, { topics }),
        init,
      )
      nodes.push(made)
      return made
    },
  }
}

/** Registers an echo handler and returns the list of received texts. */
export function registerEchoHandler(node: SessionNode): string[] {
  const received: string[] = []
  node.sealed.handle(TEST_PROTOCOL, TEST_PROTOCOL_LIMITS, async ({ body }) => {
    const text = fromUtf8(body)
    received.push(text)
    if (text.startsWith('no ')) throw new AskeeError(text.slice(3), 'secret reason')
    if (text === 'throw') throw new Error('secret failure')
    return utf8(`${text} heard`)
  })
  return received
}

export function sendText(from: SessionNode, to: SessionNode, text: string, options = {}): Promise<string> {
  return from.sealed.request(to.id, TEST_PROTOCOL, utf8(text), options).then(fromUtf8)
}

export async function captureErrorCodes(
  promise: Promise<unknown>,
): Promise<{ code: string; peerCode: unknown }> {
  return promise.then(
    () => ({ code: 'answered', peerCode: undefined }),
    (error: unknown) => ({
      code: errorCode(error) ?? String(error),
      peerCode: error instanceof AskeeError ? (error.details as { code?: unknown }).code : undefined,
    }),
  )
}

/** Records all requests and responses of a node as text. */
export function createTrafficRecorder(seen: string[]): (mesh: Mesh) => Mesh {
  const note = (bytes: Uint8Array): void => void seen.push(Buffer.from(bytes).toString('latin1'))
  return (mesh) =>
    overrideMethods(mesh, {
      request: async (to, protocol, body, options) => {
        note(body)
        const answer = await mesh.request(to, protocol, body, options).catch((error: unknown) => {
          seen.push(String(error))
          throw error
        })
        note(answer)
        return answer
      },
    })
}

/**
 * Creates a mesh wrapper that can intercept one request. If a test sets `next`, that function answers the next request of the
 * test protocol, and the peer never receives the request.
 */
export function createRequestInterceptor(): { wrap: (mesh: Mesh) => Mesh; next?: Mesh['request'] } {
  const one: { wrap: (mesh: Mesh) => Mesh; next?: Mesh['request'] } = {
    wrap: (mesh) =>
      overrideMethods(mesh, {
        request: (...args) => {
          if (one.next === undefined || args[1] !== TEST_PROTOCOL) return mesh.request(...args)
          const { next } = one
          delete one.next
          return next(...args)
        },
      }),
  }
  return one
}
