/**
 * Hands a private invitation to the first computer that knows a short, typed code. The code never travels: each side sends a
 * MAC of both node IDs, which the secure channel authenticates, so a proof is useless to any third node.
 */
import { createHmac, scrypt, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'
import {
  AskeeError,
  type Clock,
  decode,
  encode,
  errorCode,
  type Mesh,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  type Random,
  sha256,
  type Timers,
  type Timestamp,
} from '@askee/core'
import { formatPairingCode, listPairingCodes, replaceInvisible } from '@askee/core/text'
import { SECOND } from '@askee/core/units'
import { toBase32 } from '@askee/keys'
import { z } from 'zod'
import { getAddressScope } from './addresses.ts'

const PAIRING_PROTOCOL: ProtocolName = '/askee/discovery/pairing/1'
export const PAIRING_LIMITS: ProtocolLimits = {
  maxRequestBytes: 512,
  maxResponseBytes: 20_000,
  ratePerSecond: 1,
  burst: 10,
  concurrency: 2,
}
/** The characters of a code that select the node to ask, so that a large network is not dialed as a whole. */
const LOCATOR_LENGTH = 2
/** The random characters of a code: 50 bits. */
const SECRET_LENGTH = 10
const MAX_CANDIDATES = 16
/** Longer than the interval of mDNS queries, because an agent may have just started. */
const SEARCH_TIMEOUT = 12 * SECOND

const proofSchema = z.instanceof(Uint8Array).refine(({ byteLength }) => byteLength === 32)
export const requestSchema = z.object({ proof: proofSchema, name: z.string().min(1).max(64).optional() })
export const responseSchema = z.object({ proof: proofSchema, link: z.string() })

export interface PairingComponents {
  readonly mesh: Pick<Mesh, 'self' | 'addresses' | 'peers' | 'dial' | 'request' | 'handle'> & {
    neighbors?(): NodeId[]
  }
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
}

export interface PairingTerms {
  readonly link: string
  readonly until: Timestamp
  /** Receives the name of the computer that has redeemed the code. */
  onName(guest: NodeId, name: string): void
}

export interface PairingOffer {
  readonly code: string
  /** The code with each IPv4 address of this node, for networks without mDNS. */
  readonly longCodes: string[]
  /** The node that has redeemed the code. */
  guest(): NodeId | undefined
  close(): void
}

/** Creates a code, and serves it until it expires or is closed. A node can have only one open offer. */
export function offerPairing({ mesh, clock, random }: PairingComponents, terms: PairingTerms): PairingOffer {
  const characters = locatorOf(mesh.self) + toCharacters(random.bytes(SECRET_LENGTH), SECRET_LENGTH)
  const code = formatPairingCode({ characters, address: undefined })
  let derived: Promise<Uint8Array> | undefined
  let guest: NodeId | undefined
  const close = mesh.handle(PAIRING_PROTOCOL, PAIRING_LIMITS, async ({ from, body }) => {
    const { proof, name } = decode(body, requestSchema, PAIRING_LIMITS.maxRequestBytes)
    derived ??= deriveKey(characters)
    const key = await derived
    const isOpen = clock.now() < terms.until && (guest ?? from) === from
    if (!isOpen || !timingSafeEqual(proof, prove(key, 'guest', mesh.self, from))) throw refusedError()
    guest = from
    const visibleName = name && replaceInvisible(name, () => '�')
    if (visibleName) terms.onName(from, visibleName)
    return encode({ proof: prove(key, 'host', mesh.self, from), link: terms.link })
  })
  const longCodes = mesh.addresses().flatMap((address) => {
    const [, host, port] = /^\/ip4\/([\d.]+)\/tcp\/(\d+)\/p2p\/\w+$/.exec(address) ?? []
    return host === undefined || getAddressScope(address) === 'machine' ? [] : `${code}@${host}:${port}`
  })
  return { code, longCodes, guest: () => guest, close }
}

/**
 * Returns the invitation link behind a code. The same node may repeat this.
 * @param name a name for this computer. It is sent only to a node that has proven that it knows the code
 * @throws AskeeError `pairing/malformed`, `pairing/several`, `pairing/not-found`, `pairing/refused`
 */
export async function redeemPairingCode(
  components: PairingComponents,
  text: string,
  name: string | undefined,
  signal: AbortSignal,
): Promise<string> {
  const { mesh } = components
  const [code, other] = listPairingCodes(text)
  if (other !== undefined)
    throw new AskeeError('pairing/several', 'This text has more than one code. Enter only the newest one.')
  if (code === undefined)
    throw new AskeeError(
      'pairing/malformed',
      'A code has twelve letters and digits, in three groups of four.',
    )
  const key = await deriveKey(code.characters)
  const exchange = async (host: NodeId, fields: { name?: string } = {}) => {
    const request = encode({ proof: prove(key, 'guest', host, mesh.self), ...fields })
    const { maxResponseBytes } = PAIRING_LIMITS
    const response = await mesh.request(host, PAIRING_PROTOCOL, request, { maxResponseBytes, signal })
    const { proof, link } = decode(response, responseSchema, maxResponseBytes)
    if (!timingSafeEqual(proof, prove(key, 'host', host, mesh.self))) throw refusedError()
    return { host, link }
  }
  const candidates =
    code.address === undefined
      ? await findCandidates(components, code.characters, signal)
      : await Promise.all([mesh.dial(code.address, signal)]).catch(() => [])
  const { host, link } = await Promise.any(candidates.map((node) => exchange(node))).catch(
    ({ errors }: AggregateError) => {
      const isSilent = (error: unknown) =>
        ['mesh/unreachable', 'mesh/timeout'].includes(errorCode(error) ?? '')
      throw errors.every(isSilent) ? notFoundError(code.warning?.text) : refusedError()
    },
  )
  if (name !== undefined) await exchange(host, { name })
  return link
}

async function findCandidates(
  { mesh, clock, timers }: PairingComponents,
  characters: string,
  signal: AbortSignal,
): Promise<NodeId[]> {
  const deadline = clock.monotonic() + SEARCH_TIMEOUT
  for (;;) {
    const known = new Set([...(mesh.neighbors?.() ?? []), ...mesh.peers()])
    const found = [...known].filter((node) => characters.startsWith(locatorOf(node)))
    if (found.length > 0 || clock.monotonic() >= deadline) return found.slice(0, MAX_CANDIDATES)
    await timers.sleep(SECOND / 2, signal)
  }
}

function toCharacters(bytes: Uint8Array, length: number): string {
  return toBase32(bytes).replaceAll('-', '').slice(0, length)
}

function locatorOf(node: NodeId): string {
  return toCharacters(sha256(PAIRING_PROTOCOL, node), LOCATOR_LENGTH)
}

/** A node that poses as the host receives a proof, and can guess offline. scrypt makes each guess cost 16 MiB. */
function deriveKey(characters: string): Promise<Uint8Array> {
  return promisify<string, string, number, Uint8Array>(scrypt)(characters, PAIRING_PROTOCOL, 32)
}

function prove(key: Uint8Array, role: 'guest' | 'host', host: NodeId, guest: NodeId): Uint8Array {
  return createHmac('sha256', key).update(`${role} ${host} ${guest}`).digest()
}

function refusedError(): AskeeError {
  const text = 'This code is mistyped, used or expired. Check it, or make a new one on the other computer.'
  return new AskeeError('pairing/refused', text)
}

function notFoundError(warning: string | undefined): AskeeError {
  const text =
    'No computer with this code answers. Check the code, that both computers are in the same network, and that the firewall of the other one allows Askee. Then try its long code.'
  return new AskeeError('pairing/not-found', warning === undefined ? text : `${warning} ${text}`)
}
