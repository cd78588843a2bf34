import type { Random } from '@askee/core'
import { FRAME_KINDS, type FrameContent, type FrameKind } from '@askee/keys'

/** A node's typical traffic: its message rate, the percentage of each message type, and the percentage of refusals. */
export interface TrafficProfile {
  /** Messages per minute. */
  readonly perMinute: number
  readonly messages: Readonly<Record<string, number>>
  readonly refused: number
}

/** The traffic of a worker that computes one task after another. */
export const NORMAL_TRAFFIC: TrafficProfile = {
  perMinute: 60,
  messages: { assign: 20, commit: 20, reveal: 20, settle: 20, heartbeat: 15, offer: 5 },
  refused: 2,
}

/** The traffic of a node whose keys and files are used for a different purpose. */
export const CHANGED_TRAFFIC: TrafficProfile = {
  perMinute: 240,
  messages: { offer: 70, assign: 20, reveal: 10 },
  refused: 30,
}

export function randomMessage(
  { messages, refused }: TrafficProfile,
  random: Random,
): { readonly content: FrameContent; readonly kind: FrameKind } {
  let left = random.below(100)
  const [typ = 'offer'] =
    Object.entries(messages).find(([, share]) => {
      left -= share
      return left < 0
    }) ?? []
  const content = { typ, checkpoint: undefined, body: new Uint8Array(random.below(200)) }
  return { content, kind: random.below(100) < refused ? FRAME_KINDS.refusal : FRAME_KINDS.request }
}
