import { encode } from '@askee/core'
import type { Message } from '../shared/world.ts'

type Type = Exclude<Message['type'], 'hello' | 'closed' | 'campaign' | 'fetch' | 'chunk'>

/** Placeholders for a signed manifest and a consent token, with the sizes that real agents send in `askee simulate`. */
const MANIFEST = new Uint8Array(558)
const TOKEN = 'x'.repeat(1647)
const NODE = 'x'.repeat(52)
const DIGEST = 'x'.repeat(64)
const LEASE = 'x'.repeat(32)
const CODE = 'consent/suspended'
const TASK = 100
const FUEL = 1_000_000
const SMALL = new Uint8Array(8)

function signed(document: object): Uint8Array {
  return encode({ body: encode(document), signer: NODE, signature: new Uint8Array(64) })
}

/** Sample bodies for a list of leases, in the format of `packages/compute-protocol/src/messages.ts`. */
const BODIES: Readonly<Record<Type, (leases: readonly string[]) => object>> = {
  offer: () => ({
    v: 2,
    campaign: DIGEST,
    token: TOKEN,
    capabilities: { engine: 'wasmtime', tier: 'contained', slots: 1, queue: 512, memoryBytes: 2 ** 30 },
    features: ['frozen-tasks', 'checkpoints', 'disputes', 'claims'],
  }),
  assign: (leases) => ({
    v: 1,
    manifest: MANIFEST,
    consent: LEASE,
    leases: leases.map((lease) => ({ lease, task: TASK, input: DIGEST, bytes: SMALL, expiresIn: FUEL })),
  }),
  refusals: (leases) => ({ accepted: [], refused: leases.map((lease) => ({ lease, code: CODE })) }),
  commit: (leases) => {
    const commitments = leases.map((lease) => ({ lease, input: DIGEST, hash: DIGEST }))
    const document = signed({ v: 2, campaign: DIGEST, deadline: Date.UTC(2026, 1), commitments })
    return { v: 1, campaign: DIGEST, document, failed: [] }
  },
  failure: (leases) => ({
    v: 1,
    campaign: DIGEST,
    document: null,
    failed: leases.map((lease) => ({ lease, code: CODE })),
  }),
  heartbeat: (leases) => ({ v: 1, campaigns: [{ campaign: DIGEST, leases }] }),
  frozen: (leases) => ({ v: 1, campaigns: [{ campaign: DIGEST, leases }] }),
  progress: () => {
    const reached = { fuel: FUEL, cpuTime: FUEL }
    return { v: 1, campaign: DIGEST, lease: LEASE, ...reached, checkpoint: { index: DIGEST, ...reached } }
  },
  drop: (leases) => ({ drop: leases }),
  reveal: (leases) => ({ v: 1, campaign: DIGEST, leases }),
  recall: (leases) => ({ v: 1, campaign: DIGEST, leases }),
  receipts: (leases) => {
    const receipt = { task: TASK, input: DIGEST, output: DIGEST, trap: null, fuel: FUEL }
    const receipts = leases.map((lease) => ({ ...receipt, nonce: new Uint8Array(32), lease }))
    const document = signed({ v: 1, campaign: DIGEST, node: NODE, consent: LEASE, module: DIGEST, receipts })
    return { document, reveals: leases.map((lease) => ({ lease, output: SMALL })), unknown: [], refused: [] }
  },
  settle: (leases) => {
    const settlement = { outcome: 'accepted', credit: FUEL, receipt: DIGEST }
    const settlements = leases.map((lease) => ({ ...settlement, lease }))
    return { v: 1, document: signed({ v: 1, campaign: DIGEST, settlements }) }
  },
  settled: () => ({}),
  revoked: () => ({ certificate: signed({ token: LEASE, at: FUEL }) }),
}

/** For each message type, the size of a body without leases and the size that each lease adds. */
const SIZES = new Map(
  Object.entries(BODIES).map(([type, bodyOf]) => {
    const one = encode(bodyOf([LEASE])).byteLength
    const each = encode(bodyOf([LEASE, LEASE])).byteLength - one
    return [type, { rest: one - each, each }]
  }),
)

/** The size of a message's body. Zero for gossip, blocks and connection events. */
export function messageSizeInBytes(message: Message): number {
  const size = SIZES.get(message.type)
  return size === undefined ? 0 : size.rest + size.each * leasesIn(message)
}

function leasesIn(message: Message): number {
  if (message.type === 'refusals') return message.refusals.length
  if (message.type === 'receipts') return message.reveals.length
  if (message.type === 'settle') return message.settlements.length
  return 'leases' in message ? message.leases.length : 1
}
