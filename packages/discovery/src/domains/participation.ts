import { concat, type NodeId, parse, type Timestamp, utf8 } from '@askee/core'
import { hexId } from '@askee/core/schemas'
import { type Identity, publicKeyFromNodeId, verifySignature } from '@askee/keys'
import { z } from 'zod'
import { isPeerAddress, MAX_LINK_BOOTSTRAP_PEERS, parseInvitationLink } from '../link.ts'
import { domainError } from './errors.ts'

/**
 * A node declares that it belongs to a domain by signing a participation line. The domain publishes the line in a TXT record at
 * `_askee.<domain>` and at `https://<domain>/.well-known/askee-participation`. The fields have the form `name=value` and are
 * separated by semicolons. The last field, `sig`, is the signature of the text before it:
 * v=1;consent=ready;domain=example.edu;pubkey=12D3KooW…;can=requester;time=1798056000;peer=/ip4/…;join=ASKEE://JOIN/1/…;sig=…
 */

const SIGNED = utf8('askee/participation/1\0')
/** Maximum length of a participation line, enough for an invitation with its manifest and four addresses. */
export const MAX_PARTICIPATION_LINE_LENGTH = 12_288
/** A participation line that was not re-signed for this long is treated as abandoned. */
export const MAX_SIGNAL_AGE_MS = 366 * 86_400_000
/** Tolerated clock skew for timestamps in the future. */
export const MAX_AHEAD_MS = 3_600_000

/** The roles that a node can declare in its participation line: a `volunteer` offers computing, and a `requester` asks for it. */
export const PARTICIPANT_CAPABILITIES = ['volunteer', 'requester'] as const
export type ParticipantCapability = (typeof PARTICIPANT_CAPABILITIES)[number]

export interface VerifiedParticipationLine {
  readonly domain: string
  /** The node that signed the line. A node ID contains the node's public key. */
  readonly node: NodeId
  /** The node's roles. Those unknown to this version are ignored. */
  readonly capabilities: readonly ParticipantCapability[]
  readonly announced: Timestamp
  /** Addresses of bootstrap peers and relays. */
  readonly peers: readonly string[]
  /** The ticket of the node's inbox, if it is open. */
  readonly ticket?: string | undefined
  /** The published invitation. `manifest` is null for a short link. */
  readonly invitation: {
    readonly link: string
    readonly manifest: string | null
    readonly stun?: string
  } | null
}

const fieldsSchema = z.object({
  consent: z.literal('ready'),
  domain: z.string().max(253),
  pubkey: z.string().max(64),
  can: z.string().max(256),
  time: z.string().regex(/^\d{1,12}$/),
  peer: z
    .array(z.string().max(512).refine(isPeerAddress, 'expected an address that ends in /p2p/ID'))
    .max(MAX_LINK_BOOTSTRAP_PEERS),
  join: z.string().optional(),
  inbox: hexId.optional(),
})
/** Splits a line into its signed text and its signature, which must come last so that nothing is unsigned. */
const LINE = /^(.*);sig=([\w-]{86})$/

/** The contents of a participation line before signing. */
export interface UnsignedParticipationLine extends Omit<VerifiedParticipationLine, 'node' | 'invitation'> {
  /** A full or short invitation link. */
  readonly invitation: string | null
}

/** Serializes and signs a participation line. */
export function signParticipationLine(identity: Identity, announcement: UnsignedParticipationLine): string {
  const text = [
    'v=1;consent=ready',
    `domain=${announcement.domain}`,
    `pubkey=${identity.id}`,
    `can=${announcement.capabilities.join(',')}`,
    `time=${Math.floor(announcement.announced / 1000)}`,
    ...announcement.peers.map((peer) => `peer=${peer}`),
    ...(announcement.ticket === undefined ? [] : [`inbox=${announcement.ticket}`]),
    ...(announcement.invitation === null ? [] : [`join=${announcement.invitation}`]),
  ].join(';')
  return `${text};sig=${Buffer.from(identity.sign(concat(SIGNED, utf8(text)))).toString('base64url')}`
}

/** Whether a line looks like a participation line of any version. */
export function isParticipationLine(line: string): boolean {
  return /^v=\d+;consent=/.test(line)
}

/**
 * Verifies the version, syntax, domain, signature and age of a line.
 * @param domain the domain that published the line
 * @throws AskeeError `domain/too-large`, `domain/version`, `domain/malformed`, `domain/other-domain`,
 * `domain/forged`, `domain/stale`
 */
export function verifyParticipationLine(
  line: string,
  domain: string,
  now: Timestamp,
): VerifiedParticipationLine {
  if (line.length > MAX_PARTICIPATION_LINE_LENGTH) {
    throw domainError(
      'domain/too-large',
      `One line has ${line.length} characters; at most ${MAX_PARTICIPATION_LINE_LENGTH} are read.`,
    )
  }
  if (!line.startsWith('v=1;')) {
    throw domainError(
      'domain/version',
      'This was made by another version of Askee. Install the newest version.',
    )
  }
  const [, text = '', signature = ''] = LINE.exec(line) ?? []
  if (text === '') throw malformed('its end, the signature')
  const fields = fieldsOf(text)
  if (fields.domain !== domain) {
    throw domainError(
      'domain/other-domain',
      `This was signed for ${fields.domain}, but is published at ${domain}. Its owner has to sign for ${domain}: askee announce ${domain}`,
    )
  }
  const key = keyOf(fields.pubkey)
  if (!verifySignature(key, concat(SIGNED, utf8(text)), Buffer.from(signature, 'base64url'))) {
    throw domainError(
      'domain/forged',
      `This is not signed with the key that it names (${fields.pubkey}). Do not use it.`,
    )
  }
  const announced = Number(fields.time) * 1000
  if (now - announced > MAX_SIGNAL_AGE_MS || announced - now > MAX_AHEAD_MS) {
    throw domainError(
      'domain/stale',
      announced > now
        ? `This was signed in the future, on ${day(announced)}. One of the two clocks is wrong.`
        : `This was signed on ${day(announced)}, more than a year ago. Its owner has to sign it again: askee announce ${domain}`,
    )
  }
  return {
    domain,
    node: fields.pubkey as NodeId,
    capabilities: PARTICIPANT_CAPABILITIES.filter((one) => fields.can.split(',').includes(one)),
    announced,
    peers: fields.peer,
    ...(fields.inbox !== undefined && { ticket: fields.inbox }),
    invitation: fields.join === undefined ? null : invitationOf(fields.join),
  }
}

function invitationOf(text: string): NonNullable<VerifiedParticipationLine['invitation']> {
  try {
    const link = parseInvitationLink(text)
    if (link.form !== 'whole') return { link: text, manifest: null }
    return { link: text, manifest: link.manifest, ...(link.stun && { stun: link.stun }) }
  } catch (cause) {
    throw malformed('join: not an invitation', cause)
  }
}

/** Parses the fields of a line. Unknown fields are covered by the signature and otherwise ignored. */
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
  try {
    return parse({ ...Object.fromEntries(fields), peer }, fieldsSchema)
  } catch (error) {
    throw malformed((error as Error).message, error)
  }
}

function malformed(what: string, cause?: unknown): Error {
  return domainError(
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
