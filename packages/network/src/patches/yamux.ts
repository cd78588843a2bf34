import type { yamux } from '@libp2p/yamux'

type CreateYamux = ReturnType<typeof yamux>

/**
 * Aborts a connection together with its multiplexer. If either side's yamux gives up, it leaves the connection open, and dials
 * would return that useless connection until a ping finds out.
 */
export function withConnectionAbort(create: CreateYamux): CreateYamux {
  return () => {
    const factory = create()
    const createStreamMuxer = factory.createStreamMuxer.bind(factory)
    factory.createStreamMuxer = (connection) => {
      const muxer = createStreamMuxer(connection)
      const abort = muxer.abort.bind(muxer)
      muxer.abort = (error) => {
        try {
          abort(error)
        } catch {
          // yamux sends a last frame, which throws if the peer keeps a relayed connection half closed.
        }
        connection.abort(error)
      }
      return muxer
    }
    return factory
  }
}
