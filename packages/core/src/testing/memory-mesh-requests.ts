import { AskeeError } from '../errors.ts'
import type { NodeId } from '../ids.ts'
import type { ProtocolLimits, ProtocolName, RequestHandler, RequestOptions } from '../ports/mesh.ts'
import { createTokenBucket, type TokenBucketLimiter } from '../token-bucket.ts'
import type { MemoryTransport } from './memory-transport.ts'

const DEFAULT_TIMEOUT_MS = 10_000
const DEFAULT_RESPONSE_BYTES = 1024 * 1024
/** Shared by all requests, because creating an error takes longer than a simulated request. */
const STOPPED_WAITING = new AskeeError('mesh/timeout', 'the requester stopped waiting')

interface Handled {
  readonly limits: ProtocolLimits
  readonly handler: RequestHandler
  /** Token bucket and number of running requests, per peer. */
  readonly use: Map<NodeId, { take: TokenBucketLimiter; running: number }>
}

interface Pending {
  readonly peer: NodeId
  fail(error: unknown): void
}

type Answer = { readonly body: Uint8Array } | { readonly error: AskeeError }

/** Sends and serves requests for an in-memory mesh node. */
export class InMemoryRequestService {
  readonly #self: NodeId
  readonly #transport: MemoryTransport
  readonly #handlers = new Map<ProtocolName, Handled>()
  readonly #pending = new Set<Pending>()
  readonly #serving = new Map<AbortController, NodeId>()

  constructor(self: NodeId, transport: MemoryTransport) {
    this.#self = self
    this.#transport = transport
  }

  handle(protocol: ProtocolName, limits: ProtocolLimits, handler: RequestHandler): () => void {
    if (this.#handlers.has(protocol)) throw new AskeeError('mesh/refused', `${protocol} is already handled`)
    const entry: Handled = { limits, handler, use: new Map() }
    this.#handlers.set(protocol, entry)
    return () => {
      if (this.#handlers.get(protocol) === entry) this.#handlers.delete(protocol)
    }
  }

  abortAll(reason: AskeeError): void {
    for (const pending of [...this.#pending]) pending.fail(reason)
    for (const controller of this.#serving.keys()) controller.abort(reason)
  }

  abortPeer(peer: NodeId, reason: AskeeError): void {
    for (const pending of [...this.#pending]) if (pending.peer === peer) pending.fail(reason)
    for (const [controller, from] of this.#serving) if (from === peer) controller.abort(reason)
  }

  async send(
    to: InMemoryRequestService,
    protocol: ProtocolName,
    body: Uint8Array,
    options: RequestOptions,
  ): Promise<Uint8Array> {
    options.signal?.throwIfAborted()
    const deadline = new AbortController()
    const answer = Promise.withResolvers<Uint8Array>()
    const pending: Pending = { peer: to.#self, fail: answer.reject }
    const timeout = options.timeout ?? DEFAULT_TIMEOUT_MS
    const cancelTimer = this.#transport.timers.after(timeout, () =>
      answer.reject(
        new AskeeError('mesh/timeout', `${to.#self} did not answer ${protocol} within ${timeout} ms`),
      ),
    )
    const onAbort = (): void => answer.reject(options.signal?.reason)
    options.signal?.addEventListener('abort', onAbort, { once: true })
    this.#pending.add(pending)
    const respond = (result: Answer): void => {
      const arrive = (): void =>
        'error' in result ? answer.reject(result.error) : answer.resolve(Uint8Array.from(result.body))
      this.#transport.send(
        to.#self,
        this.#self,
        'response',
        arrive,
        'body' in result ? result.body.byteLength : 0,
      )
    }
    const serve = (): void => void to.#answer(this.#self, protocol, body, deadline).then(respond)
    this.#transport.send(this.#self, to.#self, 'request', serve, body.byteLength)
    try {
      const received = await answer.promise
      const limit = options.maxResponseBytes ?? DEFAULT_RESPONSE_BYTES
      if (received.byteLength > limit) throw sizeError('answer', limit, received)
      return received
    } finally {
      cancelTimer()
      options.signal?.removeEventListener('abort', onAbort)
      this.#pending.delete(pending)
      deadline.abort(STOPPED_WAITING)
    }
  }

  /** Resolves after a round trip to `peer`, or when the peer disconnects or the request times out. */
  async roundTrip(peer: NodeId): Promise<void> {
    const done = Promise.withResolvers<void>()
    const pending: Pending = { peer, fail: () => done.resolve() }
    const cancelTimer = this.#transport.timers.after(DEFAULT_TIMEOUT_MS, done.resolve)
    this.#pending.add(pending)
    this.#transport.send(this.#self, peer, 'record', () =>
      this.#transport.send(peer, this.#self, 'record', done.resolve),
    )
    await done.promise
    cancelTimer()
    this.#pending.delete(pending)
  }

  async #answer(
    from: NodeId,
    protocol: ProtocolName,
    body: Uint8Array,
    deadline: AbortController,
  ): Promise<Answer> {
    const entry = this.#handlers.get(protocol)
    if (entry === undefined) {
      return {
        error: new AskeeError('mesh/unsupported-protocol', `${this.#self} does not speak ${protocol}`),
      }
    }
    const { maxRequestBytes, maxResponseBytes: limit } = entry.limits
    if (body.byteLength > maxRequestBytes) return { error: sizeError('request', maxRequestBytes, body) }
    const use = this.#spend(entry, from)
    if (use === undefined)
      return { error: new AskeeError('mesh/rate-limited', `${this.#self} limits ${protocol}`) }
    use.running++
    this.#serving.set(deadline, from)
    try {
      const answer = await entry.handler({ from, body, signal: deadline.signal })
      return answer.byteLength > limit ? { error: sizeError('answer', limit, answer) } : { body: answer }
    } catch (error) {
      const code = error instanceof AskeeError ? error.code : 'internal'
      return { error: new AskeeError('mesh/refused', `${this.#self} refused ${protocol}: ${code}`, { code }) }
    } finally {
      use.running--
      this.#serving.delete(deadline)
    }
  }

  #spend(entry: Handled, from: NodeId): { running: number } | undefined {
    const { burst, ratePerSecond: perSecond, concurrency } = entry.limits
    const use = entry.use.get(from) ?? {
      take: createTokenBucket(this.#transport.clock, { burst, perSecond }),
      running: 0,
    }
    entry.use.set(from, use)
    return use.running < concurrency && use.take() ? use : undefined
  }
}

export function sizeError(what: string, limit: number, { byteLength }: Uint8Array): AskeeError {
  return new AskeeError('mesh/too-large', `${what}: expected at most ${limit} bytes, received ${byteLength}`)
}
