import {
  AskeeError,
  type Clock,
  errorText,
  type Logger,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  type RequestHandler,
} from '@askee/core'
import { RATE_LIMIT_EXCEEDED_PENALTY } from '../defaults.ts'
import { createRequestLimiter } from '../limits.ts'
import type { PeerPenalties } from '../peer-penalties.ts'

export type RequestHandlerReply =
  { readonly body: Uint8Array } | { readonly origin: 'mesh' | 'handler'; readonly code: string }

interface Handled {
  readonly limits: ProtocolLimits
  readonly handler: RequestHandler
  readonly enter: ReturnType<typeof createRequestLimiter>
}

/** Dispatches incoming requests to protocol handlers and enforces each protocol's limits. */
export class RequestDispatcher {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #offences: PeerPenalties
  readonly #handlers = new Map<string, Handled>()

  constructor(clock: Clock, logger: Logger, offences: PeerPenalties) {
    this.#clock = clock
    this.#logger = logger
    this.#offences = offences
  }

  /** Registers a protocol's handler. @throws AskeeError `mesh/refused` if the protocol already has one */
  handle(protocol: ProtocolName, limits: ProtocolLimits, handler: RequestHandler): () => void {
    if (this.#handlers.has(protocol)) throw new AskeeError('mesh/refused', `${protocol} is already handled`)
    const entry: Handled = { limits, handler, enter: createRequestLimiter(limits, this.#clock) }
    this.#handlers.set(protocol, entry)
    return () => {
      if (this.#handlers.get(protocol) === entry) this.#handlers.delete(protocol)
    }
  }

  /** Returns the refusal for a request that can be rejected before its body is read, otherwise undefined. */
  refusal(protocol: string, bodyBytes: number): RequestHandlerReply | undefined {
    const entry = this.#handlers.get(protocol)
    if (entry === undefined) return createRefusalReply('mesh/unsupported-protocol')
    return bodyBytes > entry.limits.maxRequestBytes ? createRefusalReply('mesh/too-large') : undefined
  }

  /** Runs the protocol's handler within its limits. Never throws. */
  async answer(
    from: NodeId,
    protocol: string,
    body: Uint8Array,
    maxResponseBytes: number,
    signal: AbortSignal,
  ): Promise<RequestHandlerReply> {
    const refused = this.refusal(protocol, body.byteLength)
    if (refused !== undefined) return refused
    const entry = this.#handlers.get(protocol) as Handled
    const leave = entry.enter(from)
    if (leave === undefined) {
      this.#offences.penalize(from, RATE_LIMIT_EXCEEDED_PENALTY, `more ${protocol} than allowed`)
      return createRefusalReply('mesh/rate-limited')
    }
    try {
      const answer = await entry.handler({ from, body, signal })
      const limit = Math.min(entry.limits.maxResponseBytes, maxResponseBytes)
      return answer.byteLength > limit ? createRefusalReply('mesh/too-large') : { body: answer }
    } catch (error) {
      // Send only the code, because messages can contain local paths and values.
      if (error instanceof AskeeError) return { origin: 'handler', code: error.code }
      this.#logger.error({ protocol, error: errorText(error) }, 'a request handler failed')
      return { origin: 'handler', code: 'internal' }
    } finally {
      leave()
    }
  }
}

export function createRefusalReply(code: string): RequestHandlerReply {
  return { origin: 'mesh', code }
}
