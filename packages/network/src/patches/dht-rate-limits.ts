import { AskeeError, type Clock, type NodeId } from '@askee/core'
import type { PeerId } from '@libp2p/interface'
import { type KadDHT, MessageType } from '@libp2p/kad-dht'
import {
  DHT_PUT_BURST,
  DHT_PUTS_PER_SECOND,
  DHT_REQUEST_BURST,
  DHT_REQUESTS_PER_SECOND,
  RATE_LIMIT_EXCEEDED_PENALTY,
} from '../defaults.ts'
import { PeerRateLimiter } from '../limits.ts'
import type { PeerPenalties } from '../peer-penalties.ts'

interface Handler {
  handle(peer: PeerId, message: unknown, options: unknown): Promise<unknown>
}

/**
 * Rate-limits DHT messages per sender. Puts have a lower limit, because each costs a signature check. kad-dht has no rate limit,
 * so this function patches kad-dht's internal handlers.
 * @throws AskeeError `mesh/internal` if kad-dht's internals have changed, so that the node never runs without the limit
 */
export function rateLimitDhtMessages(dht: KadDHT, offences: PeerPenalties, clock: Clock): void {
  const internals = dht as unknown as { rpc?: { handlers?: Record<string, Handler> } }
  const handlers = internals.rpc?.handlers
  if (handlers === undefined || Object.values(handlers).some((one) => typeof one?.handle !== 'function')) {
    throw new AskeeError('mesh/internal', 'expected the handlers of kad-dht, received another version')
  }
  const requests = new PeerRateLimiter(
    { perSecond: DHT_REQUESTS_PER_SECOND, burst: DHT_REQUEST_BURST },
    clock,
  )
  const puts = new PeerRateLimiter({ perSecond: DHT_PUTS_PER_SECOND, burst: DHT_PUT_BURST }, clock)
  for (const [type, handler] of Object.entries(handlers)) {
    const costly = type === String(MessageType.PUT_VALUE)
    handlers[type] = {
      async handle(peer, message, options) {
        if (type === String(MessageType.ADD_PROVIDER)) {
          throw new AskeeError('mesh/refused', 'blocks are not announced')
        }
        const from = peer.toString() as NodeId
        if (!requests.take(from) || (costly && !puts.take(from))) {
          offences.penalize(from, RATE_LIMIT_EXCEEDED_PENALTY, 'more DHT messages than allowed')
          throw new AskeeError('mesh/rate-limited', 'slow down')
        }
        return handler.handle(peer, message, options)
      },
    }
  }
}
