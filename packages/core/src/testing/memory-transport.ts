import type { NodeId } from '../ids.ts'
import type { Clock } from '../ports/clock.ts'
import type { Timers } from '../ports/timers.ts'

/** The kind of a simulated message, by which a drop rule can filter. */
export type MeshMessageKind = 'request' | 'response' | 'gossip' | 'record'

/** Time and message delivery in a simulated network. */
export interface MemoryTransport {
  readonly timers: Timers
  readonly clock: Clock
  /** Simulates sending a message: calls `arrive` after the latency, unless the message is dropped. `bytes` is its body's size. */
  send(from: NodeId, to: NodeId, kind: MeshMessageKind, arrive: () => void, bytes?: number): void
}
