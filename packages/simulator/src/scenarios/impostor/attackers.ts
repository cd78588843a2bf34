import {
  decodeMessageSections,
  encodeMessageSections,
  MESSAGE_SECTION_COUNT,
  type MessageStyle,
} from '@askee/behavior/markers'
import { errorCode, type Random } from '@askee/core'
import { seededRandom, VirtualTime } from '@askee/core/testing'
import { HOUR } from '@askee/core/units'
import { createMarkerNode, MarkedMessageChannel, type MarkerSimulationNode } from './node.ts'
import { CHANGED_TRAFFIC, NORMAL_TRAFFIC, randomMessage, type TrafficProfile } from './work.ts'

/** An impostor that is not detected within this many messages counts as undetected. */
const MAX_MESSAGES = 5_000
const OBSERVED = 1_000
/** Placeholder traits for impostors. Their values do not matter, because no partner checks them. */
const TRAITS = { paranoia: 0, patience: 0, formality: 0 }
/** How many hours of normal traffic the partner observes before the impostor changes the workload. */
const HOURS_OF_WORK = 3

/** Two nodes that have known each other for longer than a day. */
interface Pair {
  readonly time: VirtualTime
  readonly random: Random
  readonly victim: MarkerSimulationNode
  readonly partner: MarkerSimulationNode
}

/** Impersonates the victim. Returns the number of messages until the partner detects it, or null. */
type Attacker = (pair: Pair) => Promise<number | null>

export const ATTACKERS = {
  /** This attacker has the session keys, and writes the sections of each message in the default order, without markers. */
  async naive(pair) {
    const [channel] = openSession(pair)
    const order = Array.from({ length: MESSAGE_SECTION_COUNT }, (_, section) => section)
    const style: MessageStyle = { order, padding: 0, precision: 'fine', timing: 'late' }
    return messagesUntilDetected(pair, () => forge(pair, channel, style))
  },
  /** This attacker replays recorded messages. */
  async replay(pair) {
    const [channel] = openSession(pair)
    const recorded = Array.from({ length: 10 }, () => sendMessage(pair, channel))
    return messagesUntilDetected(pair, (i) => {
      const { metadata, bytes } = recorded[i % recorded.length] as (typeof recorded)[number]
      channel.deliver(metadata, bytes)
    })
  },
  /** This attacker has the session keys, and imitates the markers of a thousand messages that it observed. */
  async mimic(pair) {
    const [channel] = openSession(pair)
    const styles = Array.from({ length: OBSERVED }, () => {
      const { metadata, bytes } = sendMessage(pair, channel)
      return decodeMessageSections(bytes, metadata).style
    })
    return messagesUntilDetected(pair, () =>
      forge(pair, channel, styles[pair.random.below(OBSERVED)] as MessageStyle),
    )
  },
  /** This attacker has the victim's identity key, and opens sessions with the real software. */
  async 'stolen-key'(pair) {
    const thief = await createMarkerNode(pair.victim.id, pair)
    const [channel] = openSession({ ...pair, victim: thief })
    return messagesUntilDetected(pair, () => sendMessage(pair, channel))
  },
  /** This attacker has a copy of all the victim's files. The attacker and the victim take turns, each turn in a new session. */
  async clone(pair) {
    const copy = await createMarkerNode(pair.victim.id, pair, pair.victim.disk())
    return messagesUntilDetected(pair, (i) => {
      const victim = i % 2 === 0 ? copy : pair.victim
      for (const channel of openSession({ ...pair, victim })) sendMessage(pair, channel)
    })
  },
  /** This attacker has all keys and files, and replaces the victim. Only its workload differs. */
  async 'changed-workload'(pair) {
    const [channel] = openSession(pair)
    for (let minute = 0; minute < HOURS_OF_WORK * 60; minute++) await simulateTraffic(pair, channel)
    let messages = 0
    while (messages < MAX_MESSAGES) {
      messages += await simulateTraffic(pair, channel, CHANGED_TRAFFIC, 1 / 6)
      if (pair.partner.markers.partners().some(({ odd }) => odd !== null)) return messages
    }
    return null
  },
} satisfies Record<string, Attacker>

export type AttackerKind = keyof typeof ATTACKERS

export async function createEstablishedPartnerPair(seed: number): Promise<Pair> {
  const time = new VirtualTime()
  const random = seededRandom(seed)
  const victim = await createMarkerNode('victim', { time, random })
  const partner = await createMarkerNode('partner', { time, random })
  const pair = { time, random, victim, partner }
  const channels = openSession(pair)
  for (let i = 0; i < 5; i++) for (const channel of channels) sendMessage(pair, channel)
  await time.advance(25 * HOUR)
  return pair
}

/** Opens a session from the victim, or its impostor, to the partner, and returns its two directions. */
export function openSession(pair: Pair): readonly [MarkedMessageChannel, MarkedMessageChannel] {
  const { time, victim, partner, random } = pair
  const session = { conv: 'compute', layers: 'single', secret: random.bytes(32), isMutual: true } as const
  const own = victim.markers.formOf({ ...session, peer: partner.id, role: 'initiator' })
  const theirs = partner.markers.formOf({ ...session, peer: victim.id, role: 'responder' })
  return [new MarkedMessageChannel(time, own, theirs), new MarkedMessageChannel(time, theirs, own)]
}

function sendMessage({ random }: Pair, channel: MarkedMessageChannel) {
  return channel.send(randomMessage(NORMAL_TRAFFIC, random).content)
}

/** Simulates `minutes` of a workload, and returns the number of messages. */
export async function simulateTraffic(
  { time, random }: Pair,
  channel: MarkedMessageChannel,
  workload: TrafficProfile = NORMAL_TRAFFIC,
  minutes = 1,
): Promise<number> {
  const mean = workload.perMinute * minutes
  // A binomial approximation of Poisson arrivals.
  let messages = 0
  for (let i = 0; i < 4 * mean; i++) if (random.below(4) === 0) messages++
  for (let i = 0; i < messages; i++) {
    const { content, kind } = randomMessage(workload, random)
    channel.send(content, kind)
  }
  await time.advance(60_000 * minutes)
  return messages
}

function forge({ time, random }: Pair, channel: MarkedMessageChannel, style: MessageStyle): void {
  const { content } = randomMessage(NORMAL_TRAFFIC, random)
  const sections = { content, mode: 'normal' } as const
  channel.deliver(channel.next(), encodeMessageSections(sections, time.now(), style, TRAITS))
}

async function messagesUntilDetected({ partner }: Pair, send: (i: number) => void): Promise<number | null> {
  for (let i = 0; i < MAX_MESSAGES; i++) {
    try {
      send(i)
    } catch (error) {
      if (errorCode(error) === 'session/replay') return i + 1
      throw error
    }
    if (partner.markers.counts().alarms > 0) return i + 1
  }
  return null
}
