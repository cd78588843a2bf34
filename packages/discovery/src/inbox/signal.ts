import type { NodeId, Timestamp } from '@askee/core'
import { distinctBy, findPrefixed, parseLongestRun, searchCopiedText } from '@askee/core/copied-text'
import { hexId } from '@askee/core/schemas'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { base32upper } from 'multiformats/bases/base32'
import { z } from 'zod'
import { sortForCode } from '../addresses.ts'
import type { DomainDiscoveryResult } from '../domains/findings.ts'
import { MAX_AHEAD_MS, MAX_SIGNAL_AGE_MS } from '../domains/participation.ts'
import { invitationError } from '../errors.ts'
import { foldLinkCode } from '../find-link.ts'
import { isPeerAddress } from '../link.ts'

const PREFIX = 'ASKEE://READY/1/'
const MAX_CODE_LENGTH = 4096
const DOMAIN = 'askee/readiness/1'
export const MAX_READINESS_BYTES = 2048
/** More addresses would make the QR code hard to scan. */
const MAX_PEERS = 2

export const readinessSchema = z.object({
  at: z.number().int(),
  ticket: hexId,
  /** The signer's addresses without its ID, which keeps the QR code small. */
  peers: z.array(z.string()).max(MAX_PEERS),
})

/** A volunteer's verified statement that it may be sent invitations. */
export interface ReadinessSignal {
  readonly node: NodeId
  /** A random value that a sender presents to show that it has read the signal, and is not scanning the mesh. */
  readonly ticket: string
  readonly peers: readonly string[]
}

/** Signs a readiness signal as the text of a QR code. */
export function signReadinessCode(
  identity: Identity,
  ticket: string,
  addresses: readonly string[],
  at: Timestamp,
): string {
  const peers = sortForCode(addresses)
    .slice(0, MAX_PEERS)
    .map((address) => address.replace(`/p2p/${identity.id}`, ''))
  return PREFIX + base32upper.baseEncode(signDocument(identity, DOMAIN, { at, ticket, peers }))
}

/**
 * Finds and verifies the readiness code in a typed, pasted or saved text.
 * @throws AskeeError `invitation/not-askee`, `invitation/damaged`, `invitation/several`, `invitation/expired`
 */
export function verifyReadinessCode(text: string, now: Timestamp): ReadinessSignal {
  if (!hasReadinessCode(text)) {
    const problem = `This is neither a domain nor a volunteer's code, which begins with ${PREFIX}.`
    throw invitationError('invitation/not-askee', problem)
  }
  const codes = searchCopiedText(text, (reading) =>
    findCandidates(reading).flatMap(
      ({ pieces }) => parseLongestRun(pieces, MAX_CODE_LENGTH, verifyBody) ?? [],
    ),
  )
  const [code, other] = distinctBy(codes, ({ signer }) => signer)
  if (code === undefined) {
    const problem = 'A part of this code is missing or was changed. Copy or scan all of it again.'
    throw invitationError('invitation/damaged', problem)
  }
  if (other !== undefined)
    throw invitationError(
      'invitation/several',
      'This text has the codes of several volunteers. Give one at a time.',
    )
  const { signer, value } = code
  if (now - value.at > MAX_SIGNAL_AGE_MS || value.at - now > MAX_AHEAD_MS) {
    const problem =
      'This code is more than a year old, or one of the two clocks is wrong. Ask the volunteer for a new one.'
    throw invitationError('invitation/expired', problem)
  }
  const peers = value.peers.map((address) => `${address}/p2p/${signer}`).filter(isPeerAddress)
  return { node: signer, ticket: value.ticket, peers }
}

/** Whether the text has a readiness code, intact or not. */
export function hasReadinessCode(text: string): boolean {
  return searchCopiedText(text, findCandidates).length > 0
}

function findCandidates(reading: string): ReturnType<typeof findPrefixed> {
  return findPrefixed(reading, PREFIX.toLowerCase(), MAX_CODE_LENGTH)
}

function verifyBody(body: string) {
  const letters = /^[a-z2-7]*/i.exec(foldLinkCode(body))?.[0] ?? ''
  return verifyDocument(base32upper.baseDecode(letters.toUpperCase()), DOMAIN, readinessSchema, {
    maxBytes: MAX_READINESS_BYTES,
  })
}

/**
 * The readiness signals that a domain publishes. A DNS record suffices, because the recipient itself has signed it.
 * @throws AskeeError `invitation/not-ready` if there is none
 */
export function listReadinessSignals({
  domain,
  participants,
  problems,
}: DomainDiscoveryResult): ReadinessSignal[] {
  const signals = participants.flatMap(({ node, ticket, peers }) =>
    ticket === undefined ? [] : [{ node, ticket, peers }],
  )
  if (signals.length > 0) return signals
  const reasons = problems.map(({ text }) => ` ${text}`).join('')
  const text = `Askee found no computer with an open inbox at ${domain}.${reasons}`
  throw invitationError('invitation/not-ready', text)
}
