import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { type NodeId, systemRandom as random, silentLogger } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { type EncodingContext, FRAME_KINDS, type MessageEncoding } from '@askee/keys'
import { createMarkerService, type MarkerService } from '../src/index.ts'

const DAY = 86_400_000

function node(self: string, time: VirtualTime): MarkerService {
  const memory = { read: () => undefined, write: () => undefined }
  const traits = () => ({ paranoia: 0.5, patience: 0.5, formality: 0.5 })
  const parts = {
    clock: time,
    timers: time,
    random,
    logger: silentLogger,
    isKnown: () => true,
    manner: traits,
    memory,
  }
  return createMarkerService({ ...parts, self: self as NodeId }, 'watch')
}

/** Opens a session and returns the message codec of each end. */
function openCodecs(
  a: MarkerService,
  b: MarkerService,
  nameOfA: string,
  nameOfB: string,
): readonly [MessageEncoding, MessageEncoding] {
  const session = { conv: 'bench', layers: 'single', secret: random.bytes(32), isMutual: true } as const
  const end = (markers: MarkerService, peer: string, role: EncodingContext['role']): MessageEncoding =>
    markers.formOf({ ...session, peer: peer as NodeId, role })
  return [end(a, nameOfB, 'initiator'), end(b, nameOfA, 'responder')]
}

/** Sends one message in each direction. */
function exchange([a, b]: readonly [MessageEncoding, MessageEncoding], time: VirtualTime, seq: number): void {
  const content = { typ: `type ${seq % 6}`, checkpoint: undefined, body: new Uint8Array(16) }
  const header = { kind: FRAME_KINDS.request, seq, ts: time.now(), checkpoint: false }
  b.read(header, a.write(content, header))
  a.read(header, b.write(content, header))
}

/** Returns both message codecs of a session whose partners are in the `active` phase. */
export async function createMarkerCodecPair(): Promise<readonly [MessageEncoding, MessageEncoding]> {
  const time = new VirtualTime(Date.now() - 2 * DAY)
  const [a, b] = [node('alice', time), node('bob', time)]
  const first = openCodecs(a, b, 'alice', 'bob')
  for (let seq = 1; seq < 5; seq++) exchange(first, time, seq)
  await time.advance(2 * DAY)
  return openCodecs(a, b, 'alice', 'bob')
}

/** Measures the memory, in megabytes, that one node needs to track this many active partners. */
export async function measurePartnerMemory(partners: number): Promise<number> {
  setFlagsFromString('--expose-gc')
  const collect: () => void = runInNewContext('gc')
  const time = new VirtualTime()
  const own = node('own', time)
  await own.start()
  const other = node('other', time)
  collect()
  const before = process.memoryUsage()
  const held: MessageEncoding[] = []
  for (let i = 0; i < partners; i++) {
    const [form, theirs] = openCodecs(own, other, `own ${i}`, `partner ${i}`)
    for (let seq = 1; seq < 8; seq++) exchange([form, theirs], time, seq)
    held.push(form)
  }
  // Long enough for each partner's workload to be evaluated once.
  await time.advance(600_000)
  collect()
  const after = process.memoryUsage()
  await own.stop()
  const taken = after.heapUsed + after.arrayBuffers - before.heapUsed - before.arrayBuffers
  return held.length > 0 ? taken / 1e6 : 0
}

const MESSAGES_PER_PARTNER = 16
const BATCHES = 10

/**
 * Measures how much more CPU time decoding takes when the senders' messages are interleaved than when they are sorted by
 * sender.
 * @returns two ratios to the sorted case: `mixed` caches each partner's state, and `unprepared` rebuilds that state for every
 *   message
 */
export async function measureSenderInterleaving(
  partners: number,
): Promise<{ mixed: number; unprepared: number }> {
  const time = new VirtualTime()
  const [own, other] = [node('own', time), node('other', time)]
  const pairs = Array.from({ length: partners }, (_, i) => openCodecs(own, other, `own ${i}`, `partner ${i}`))
  for (let seq = 1; seq < 8; seq++) for (const pair of pairs) exchange(pair, time, seq)
  await time.advance(2 * DAY)
  const content = { typ: 'batch', checkpoint: undefined, body: new Uint8Array(1024) }
  const spent = { sorted: 0, mixed: 0, unprepared: 0 }
  const ways = ['sorted', 'mixed', 'unprepared'] as const
  let next = 8
  for (let batch = 0; batch < BATCHES; batch++) {
    // Rotate the order, because the variant that runs first benefits from the CPU cache.
    for (const how of [...ways.slice(batch % 3), ...ways.slice(0, batch % 3)]) {
      const written = pairs.flatMap(([form, from], sender) =>
        Array.from({ length: MESSAGES_PER_PARTNER }, (_, i) => {
          const header = { kind: FRAME_KINDS.request, seq: next + i, ts: time.now(), checkpoint: false }
          return { form, sender, header, bytes: from.write(content, header) }
        }),
      )
      next += MESSAGES_PER_PARTNER
      if (how !== 'sorted') written.sort((a, b) => a.header.seq - b.header.seq)
      const before = process.cpuUsage()
      for (const { form, sender, header, bytes } of written) {
        const reader =
          how === 'unprepared' ? openCodecs(own, other, `own ${sender}`, `partner ${sender}`)[0] : form
        reader.read(header, bytes)
      }
      const { user, system } = process.cpuUsage(before)
      // The first batch warms up.
      if (batch > 0) spent[how] += user + system
    }
  }
  return { mixed: spent.mixed / spent.sorted, unprepared: spent.unprepared / spent.sorted }
}
