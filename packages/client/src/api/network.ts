import { stunServerSchema } from '@askee/core'
import { z } from 'zod'
import { get, post } from '../route.ts'

/** How this node is connected to a peer. */
export const peerPathSchema = z.object({
  node: z.string(),
  /** `signaling`: only through a limited relay, which carries no tasks. */
  kind: z.enum(['direct', 'relayed', 'signaling']),
  /** A stable name for the cause, such as `hole-punched` or `no-stun`. More may be added. */
  reason: z.string(),
  /** The relay's node ID. */
  relay: z.string().optional(),
  text: z.string(),
  remedy: z.string().optional(),
})
export type PeerPathView = z.output<typeof peerPathSchema>

/** Whether no task can reach the peer until somebody changes the relay or the STUN server. */
export function isBlockedPath(path: Pick<PeerPathView, 'kind' | 'reason'> | undefined): boolean {
  return path?.kind === 'signaling' && path.reason !== 'connecting'
}

export const MAX_RELAY_ADDRESS_LENGTH = 512
const relayAddressSchema = z.string().min(1).max(MAX_RELAY_ADDRESS_LENGTH)

export const relaySettingsSchema = z.object({
  /** The relay's multiaddr. The agent uses it in addition to those of `--bootstrap`. */
  relay: relayAddressSchema.nullable(),
  /** `HOST:PORT`. It replaces the server of `--stun`. */
  stun: stunServerSchema.nullable(),
})
export type RelaySettingsView = z.output<typeof relaySettingsSchema>

const relayTestSchema = z.discriminatedUnion('state', [
  z.object({ state: z.literal('unreachable'), cause: z.string(), error: z.string(), remedy: z.string() }),
  z.object({ state: z.enum(['not-a-relay', 'refused']) }),
  z.object({
    state: z.literal('ok'),
    /** Whether the relay only introduces peers, and carries no tasks. */
    limited: z.boolean(),
    /** Whether the relay has a public address. */
    public: z.boolean(),
    /** Whether a STUN server answered: the named one, or the relay's own. */
    stun: z.boolean(),
  }),
])
export type RelayTestView = z.output<typeof relayTestSchema>

/** Routes for the relay and the STUN server through which volunteers in other networks reach this node. */
export const networkRoutes = {
  relaySettings: get('/v1/relay', {
    summary: 'The stored relay and STUN server',
    response: relaySettingsSchema,
  }),
  /** @throws AskeeError `mesh/invalid-address` */
  setRelaySettings: post('/v1/relay', {
    summary: 'Stores a relay and a STUN server, and uses them at once; null removes one',
    body: relaySettingsSchema.strict(),
    response: relaySettingsSchema,
  }),
  testRelay: post('/v1/relay/test', {
    summary: 'Tests a relay and a STUN server, without storing them',
    body: z.strictObject({ relay: relayAddressSchema, stun: stunServerSchema.nullish() }),
    response: relayTestSchema,
  }),
}
