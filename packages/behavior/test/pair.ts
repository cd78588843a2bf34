import { type NodeId, silentLogger, utf8 } from '@askee/core'
import { seededRandom, type VirtualTime } from '@askee/core/testing'
import { type EncodingContext, FRAME_KINDS, type FrameContent, type MessageEncoding } from '@askee/keys'
import { createMarkerService, type MarkerEnforcementPolicy, type MarkerService } from '../src/index.ts'

/** A node's persistent state, which a test can copy. */
export interface FakeDisk {
  kept: Parameters<Parameters<typeof createMarkerService>[0]['memory']['write']>[0] | undefined
}

export interface MarkerTestNode {
  readonly id: NodeId
  readonly markers: MarkerService
}

/** Creates a test node. If it is given another node's disk, the new node is a clone of that node. */
export async function createMarkerTestNode(
  id: string,
  time: VirtualTime,
  disk: FakeDisk = { kept: undefined },
  {
    seed = 1,
    policy = 'watch' as MarkerEnforcementPolicy,
    isKnown = (): boolean => true,
    manner: traits = { paranoia: 0.5, patience: 0.5, formality: 0.5 },
  } = {},
): Promise<MarkerTestNode> {
  const markers = createMarkerService(
    {
      self: id as NodeId,
      clock: time,
      timers: time,
      random: seededRandom(seed),
      logger: silentLogger,
      isKnown,
      manner: () => traits,
      memory: {
        read: () => structuredClone(disk.kept),
        write(value) {
          disk.kept = structuredClone(value)
        },
      },
    },
    policy,
  )
  await markers.start()
  return { id: id as NodeId, markers }
}

/** Both ends of a session that `from` opens to `to`. */
export interface MarkerTestSession {
  /** Sends a request and its response, and returns the text that arrived. */
  ask(text?: string): string
  readonly forms: readonly [MessageEncoding, MessageEncoding]
}

let sessions = 0

export function openMarkerTestSession(
  from: MarkerTestNode,
  to: MarkerTestNode,
  time: VirtualTime,
  { layers = 'single' as EncodingContext['layers'], isMutual = true, as = from.id, conv = 'compute' } = {},
): MarkerTestSession {
  const secret = seededRandom(1000 + sessions++).bytes(32)
  const session = { conv, layers, secret, isMutual }
  const own = from.markers.formOf({ ...session, peer: to.id, role: 'initiator' })
  const theirs = to.markers.formOf({ ...session, peer: as, role: 'responder' })
  let seq = 0
  const deliver = (
    sender: MessageEncoding,
    receiver: MessageEncoding,
    content: FrameContent,
  ): FrameContent => {
    const header = { kind: FRAME_KINDS.request, seq, ts: time.now(), checkpoint: false }
    return receiver.read(header, sender.write(content, header))
  }
  return {
    forms: [own, theirs],
    ask(text = 'hello') {
      seq++
      const received = deliver(own, theirs, { typ: 'test', checkpoint: undefined, body: utf8(text) })
      deliver(theirs, own, { typ: 'test', checkpoint: undefined, body: utf8('answer') })
      return new TextDecoder().decode(received.body)
    },
  }
}
