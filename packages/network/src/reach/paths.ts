import type { NodeId } from '@askee/core'

/** Why a peer has no direct connection. The index is the wire format. Of two ends' reasons, the earlier one counts. */
export const RELAY_REASONS = [
  'connecting',
  'unsupported',
  'too-many',
  'no-stun',
  'stun-unreachable',
  'routers',
  'not-needed',
] as const
export type RelayReason = (typeof RELAY_REASONS)[number]

/** How a peer is reached. A `signaling` path leads through a limited relay, and carries no tasks and no data. */
export type PeerPath = { readonly node: NodeId } & (
  | { readonly kind: 'direct'; readonly reason: 'local-network' | 'public-address' | 'hole-punched' }
  | { readonly kind: 'relayed' | 'signaling'; readonly relay: NodeId; readonly reason: RelayReason }
)

const KINDS: Readonly<Record<PeerPath['kind'], string>> = {
  direct: 'direct',
  relayed: 'relayed',
  signaling: 'introduced by a relay that carries no work',
}

const REASONS: Readonly<Record<PeerPath['reason'], string>> = {
  'local-network': 'on the local network',
  'public-address': 'one side has a public address',
  'hole-punched': 'through the routers',
  connecting: 'a direct connection is being tried',
  unsupported: 'one side cannot connect through routers',
  'too-many': 'one side has reached its limit of direct connections',
  'no-stun': 'one side has no STUN server',
  'stun-unreachable': 'one side gets no answer from its STUN server',
  routers: 'the routers allow no direct connection',
  'not-needed': 'it carries too little to need a direct connection',
}

const USE_ASKEE_RELAY =
  'use an Askee relay, which also carries work: "askee agent --relay" or "askee serve" on a computer with a public address.'
const CHECK_STUN = "check the STUN server's address and that firewalls let UDP through to it"

/** Describes a path as a clause without a final period, and what a user can do about it in full sentences. */
export function explainPath({ kind, reason }: PeerPath): { text: string; remedy?: string } {
  const text = `${KINDS[kind]}: ${REASONS[reason]}`
  if (kind === 'relayed' && reason === 'stun-unreachable')
    return { text, remedy: "The relay's operator should open its port for UDP as well as TCP." }
  if (kind !== 'signaling' || reason === 'connecting') return { text }
  if (reason === 'no-stun')
    return {
      text,
      remedy:
        'The researcher must name a STUN server, in Settings or with --stun, and send a new invitation.',
    }
  const first = reason === 'stun-unreachable' ? `${CHECK_STUN}, or ` : ''
  return { text, remedy: `The researcher must ${first}${USE_ASKEE_RELAY}` }
}
