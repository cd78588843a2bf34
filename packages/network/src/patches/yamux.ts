import type { yamux } from '@libp2p/yamux'

type CreateYamux = ReturnType<typeof yamux>

/**
 * Makes aborting a connection safe in timers and event listeners. yamux sends a last frame, which throws if the peer keeps a
 * relayed connection half closed.
 */
export function withSafeAbort(create: CreateYamux): CreateYamux {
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
          connection.abort(error)
        }
      }
      return muxer
    }
    return factory
  }
}
