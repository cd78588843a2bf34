import type { NodeId } from '@askee/core'
import { PROBATION_PERIODS, RELEASE_PERIODS } from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import type { RequestDispatcher } from '../requests/serving.ts'
import { ConnectionEvictor, type ConnectionEvictorComponents } from './evictor.ts'
import type { ConnectionLimit, ConnectionStats } from './limit.ts'
import { CONNECTION_PROTOCOL_LIMITS, FULL_PROTOCOL, RELEASE_PROTOCOL } from './protocols.ts'
import { ConnectionTrimmer, type ConnectionTrimmerComponents, type ConnectionTrimmerInit } from './trimmer.ts'

interface Components extends ConnectionEvictorComponents, ConnectionTrimmerComponents, MeshParts<'timers'> {
  readonly dispatcher: RequestDispatcher
  /** Called for a peer that is about to disconnect this node because it is full. */
  readonly onFull: (peer: NodeId) => void
}

/** Starts closing surplus connections: idle ones that nobody needs, and those above the node's limit. */
export function startConnectionManager(
  components: Components,
  init: ConnectionLimit & ConnectionTrimmerInit,
): { stats(): ConnectionStats; stop(): void } {
  const { libp2p, timers, dispatcher, onFull } = components
  const { period } = init
  const evictor = new ConnectionEvictor(components, { ...init, probation: PROBATION_PERIODS * period })
  const trimmer = new ConnectionTrimmer(components, init)
  // A check reads all peers. A pause follows each, so that its cost does not multiply with the rate of new connections.
  let cancelPause: (() => void) | undefined
  let isDue = false
  const check = (): void => {
    isDue = true
    if (cancelPause !== undefined) return
    const isAboveLimit = evictor.enforce()
    isDue = trimmer.trim() || isAboveLimit
    cancelPause = timers.after(period * RELEASE_PERIODS.pause, () => {
      cancelPause = undefined
      if (isDue) check()
    })
  }
  libp2p.addEventListener('peer:connect', check)
  const stops = [
    () => libp2p.removeEventListener('peer:connect', check),
    () => cancelPause?.(),
    timers.every(period, check),
    dispatcher.handle(RELEASE_PROTOCOL, CONNECTION_PROTOCOL_LIMITS, async ({ from, body }) =>
      trimmer.answer(from, body),
    ),
    dispatcher.handle(FULL_PROTOCOL, CONNECTION_PROTOCOL_LIMITS, async ({ from }) => {
      onFull(from)
      return new Uint8Array(0)
    }),
  ]
  return {
    stats: () => evictor.stats(),
    stop() {
      for (const stop of stops) stop()
    },
  }
}
