import { concat, type NodeId, type Timestamp, utf8 } from '@askee/core'
import { type Identity, publicKeyFromNodeId, verifySignature } from '@askee/keys'
import { z } from 'zod'
import { isPeer, MAX_PEERS, readLink } from '../link.ts'
import { refuse } from './errors.ts'

/**
 * How a computer says that it takes part for a domain: one line of text, which stands in a TXT record at `_askee.<domain>` and in the
 * file `https://<domain>/.well-known/askee-participation`. Fields are `name=value` with a semicolon in between; the last one, `sig`,
 * signs the text before it.
 *
 *     v=1;consent=ready;domain=example.edu;pubkey=12D3KooW…;can=requester;time=1798056000;peer=/ip4/…;join=ASKEE://JOIN/1/…;sig=…
 */

const SIGNED = utf8('askee/participation/1\0')
/** Longest line: an invitation with its manifest and four addresses fits. */
export const MAX_LINE_LENGTH = 12_288
/** A line that nobody has signed anew for so long may be forgotten by who put it there. */
const MAX_AGE_MS = 366 * 86_400_000
/** How far two clocks may differ. */
const MAX_AHEAD_MS = 3_600_000

/** What a computer does for its domain: `volunteer` may be asked to help, `requester` asks for help. */
export const CAPABILITIES = ['volunteer', 'requester'] as const
export type Capability = (typeof CAPABILITIES)[number]

/** What a computer says of itself and a domain. */
export interface Participation {
  readonly domain: string
  /** Whose it is; the id holds the public key. */
  readonly node: NodeId
  /** Those that this version knows. */
  readonly capabilities: readonly Capability[]
  readonly announced: Timestamp
  /** Addresses of first peers and relays. */
  readonly peers: readonly string[]
  /** What it invites to; the signed manifest is null where only a code has room. */
  readonly invitation: { readonly link: string; readonly manifest: string | null } | null
}

const fieldsSchema = z.object({
  consent: z.literal('ready'),
  domain: z.string().max(253),
  pubkey: z.string().max(64),
  can: z.string().max(256),
  time: z.string().regex(/^\d{1,12}$/),
  peer: z
    .array(z.string().max(512).refine(isPeer, 'expected an address that ends in /p2p/ID'))
    .max(MAX_PEERS),
  join: z.string().optional(),
})
/** The signature stands last: a field after it would be signed by nobody. */
const LINE = /^(.*);sig=([\w-]{86})$/

/** What a line says, before it is signed. */
export interface Announcement extends Omit<Participation, 'node' | 'invitation'> {
  /** Link or code of an invitation. */
  readonly invitation: string | null
}

/** Writes and signs the line. */
export function signParticipation(identity: Identity, said: Announcement): string {
  const text = [
    'v=1;consent=ready',
    `domain=${said.domain}`,
    `pubkey=${identity.id}`,
    `can=${said.capabilities.join(',')}`,
    `time=${Math.floor(said.announced / 1000)}`,
    ...said.peers.map((peer) => `peer=${peer}`),
    ...(said.invitation === null ? [] : [`join=${said.invitation}`]),
  ].join(';')
  return `${text};sig=${Buffer.from(identity.sign(concat(SIGNED, utf8(text)))).toString('base64url')}`
}

/** Whether a text is meant for Askee, in whatever version. */
export function isParticipation(line: string): boolean {
  return /^v=\d+;consent=/.test(line)
}

/**
 * Checks version, form, domain, signature and age.
 * @param domain from where the line was read
 * @throws AskeeError `domain/too-large`, `domain/version`, `domain/malformed`, `domain/other-domain`, `domain/forged`, `domain/stale`
 */
export function readParticipation(line: string, domain: string, now: Timestamp): Participation {
  if (line.length > MAX_LINE_LENGTH) {
    throw refuse(
      'domain/too-large',
      `One line has ${line.length} characters; at most ${MAX_LINE_LENGTH} are read.`,
    )
  }
  if (!line.startsWith('v=1;')) {
    throw refuse('domain/version', 'This was made by another version of Askee. Install the newest version.')
  }
  const [, text = '', signature = ''] = LINE.exec(line) ?? []
  if (text === '') throw malformed('its end, the signature')
  const fields = fieldsOf(text)
  if (fields.domain !== domain) {
    throw refuse(
      'domain/other-domain',
      `This was signed for ${fields.domain}, but is published at ${domain}. Its owner has to sign for ${domain}: askee announce ${domain}`,
    )
  }
  if (
    !verifySignature(keyOf(fields.pubkey), concat(SIGNED, utf8(text)), Buffer.from(signature, 'base64url'))
  ) {
    throw refuse(
      'domain/forged',
      `This is not signed with the key that it names (${fields.pubkey}). Do not use it.`,
    )
  }
  const announced = Number(fields.time) * 1000
  if (now - announced > MAX_AGE_MS || announced - now > MAX_AHEAD_MS) {
    throw refuse(
      'domain/stale',
      announced > now
        ? `This was signed in the future, on ${day(announced)}. One of the two clocks is wrong.`
        : `This was signed on ${day(announced)}, more than a year ago. Its owner has to sign it again: askee announce ${domain}`,
    )
  }
  return {
    domain,
    node: fields.pubkey as NodeId,
    capabilities: CAPABILITIES.filter((one) => fields.can.split(',').includes(one)),
    announced,
    peers: fields.peer,
    invitation: fields.join === undefined ? null : invitationOf(fields.join),
  }
}

function invitationOf(text: string): NonNullable<Participation['invitation']> {
  try {
    const link = readLink(text)
    return { link: text, manifest: link.form === 'whole' ? link.manifest : null }
  } catch (cause) {
    throw malformed('join: not an invitation', cause)
  }
}

/** Fields that this version does not know are signed, too, and left alone. */
function fieldsOf(text: string): z.output<typeof fieldsSchema> {
  const fields = new Map<string, string>()
  const peer: string[] = []
  for (const field of text.split(';')) {
    const [name = ''] = field.split('=', 1)
    const value = field.slice(name.length + 1)
    if (name === 'peer') peer.push(value)
    else if (fields.has(name)) throw malformed(`${name} appears twice`)
    else fields.set(name, value)
  }
  const { data, error } = fieldsSchema.safeParse({ ...Object.fromEntries(fields), peer })
  if (data !== undefined) return data
  const { path = [], message = '' } = error.issues[0] ?? {}
  throw malformed(`${path.join('.')}: ${message}`, error)
}

function malformed(what: string, cause?: unknown): Error {
  return refuse(
    'domain/malformed',
    `A part of this is missing or was changed (${what}). It has to be published as askee announce prints it.`,
    cause,
  )
}

function keyOf(node: string): Uint8Array {
  try {
    return publicKeyFromNodeId(node)
  } catch (cause) {
    throw malformed('pubkey: not a computer id', cause)
  }
}

function day(at: Timestamp): string {
  return new Date(at).toISOString().slice(0, 10)
}
