import { createMarkerService, type MarkerService, type MarkerServiceComponents } from '@askee/behavior'
import { type NodeId, type Random, silentLogger } from '@askee/core'
import { seededRandom, type VirtualTime } from '@askee/core/testing'
import {
  FRAME_KINDS,
  type FrameContent,
  type FrameKind,
  type FrameMetadata,
  type MessageEncoding,
  ReplayWindow,
} from '@askee/keys'

export type PersistedMarkerState = Parameters<MarkerServiceComponents['memory']['write']>[0]

/** A minimal node that only writes behavioral markers into its messages and verifies those that it receives. */
export interface MarkerSimulationNode {
  readonly id: NodeId
  readonly markers: MarkerService
  /** Returns the node's persisted state, which a scenario can copy or discard. */
  disk(): PersistedMarkerState | undefined
}

/** @param persisted the state of an earlier run */
export async function createMarkerNode(
  id: string,
  { time, random }: { readonly time: VirtualTime; readonly random: Random },
  persisted?: PersistedMarkerState,
): Promise<MarkerSimulationNode> {
  const seed = random.below(2 ** 32)
  let disk = persisted
  const [paranoia = 0, patience = 0, formality = 0] = seededRandom(seed)
    .bytes(3)
    .map((byte) => byte / 255)
  const markers = createMarkerService(
    {
      self: id as NodeId,
      clock: time,
      timers: time,
      random: seededRandom(seed),
      logger: silentLogger,
      isKnown: () => true,
      manner: () => ({ paranoia, patience, formality }),
      memory: {
        read: () => structuredClone(disk),
        write(value) {
          disk = structuredClone(value)
        },
      },
    },
    'watch',
  )
  await markers.start()
  return { id: id as NodeId, markers, disk: () => disk }
}

/** One direction of a session, with replay protection. */
export class MarkedMessageChannel {
  readonly #time: VirtualTime
  readonly #to: MessageEncoding
  readonly #window = new ReplayWindow(1024)
  readonly #from: MessageEncoding
  #seq = 0

  constructor(time: VirtualTime, from: MessageEncoding, to: MessageEncoding) {
    this.#time = time
    this.#from = from
    this.#to = to
  }

  /** Returns the header fields of the next message, with a new sequence number. */
  next(kind: FrameKind = FRAME_KINDS.request): FrameMetadata {
    return { kind, seq: ++this.#seq, ts: this.#time.now(), checkpoint: false }
  }

  /** @throws AskeeError for a replayed message, as a real session does */
  deliver(metadata: FrameMetadata, bytes: Uint8Array): void {
    this.#window.claim(metadata.seq)
    this.#to.read(metadata, bytes)
  }

  send(content: FrameContent, kind?: FrameKind): { metadata: FrameMetadata; bytes: Uint8Array } {
    const metadata = this.next(kind)
    const bytes = this.#from.write(content, metadata)
    this.deliver(metadata, bytes)
    return { metadata, bytes }
  }
}
