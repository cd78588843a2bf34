import { fromBase64, toBase64 } from '@askee/core'
import { z } from 'zod'
import { get, post } from '../route.ts'
import { reasonSchema } from './common.ts'

const chainUse = z.enum(['sealing', 'sealing-inner', 'audit', 'status'])
/** The purposes for which a node has rotating keys. */
export const KEY_CHAIN_PURPOSES = chainUse.options
export type KeyChainPurpose = z.output<typeof chainUse>

const uses = z.array(chainUse).min(1).max(chainUse.options.length).optional()

export const keyRotationRequestSchema = z.strictObject({ uses })
export type KeyRotationRequest = z.input<typeof keyRotationRequestSchema>

export const emergencyKeyRotationSchema = z.strictObject({ uses, reason: z.string().min(1).max(500) })
export type EmergencyKeyRotationRequest = z.input<typeof emergencyKeyRotationSchema>

/** A request to enter or leave paranoid mode. The agent announces the change in an alert that it signs with the user's key. */
export const paranoidModeRequestSchema = z.strictObject({
  action: z.enum(['enter', 'leave']),
  reason: reasonSchema,
})
export type ParanoidModeRequest = z.input<typeof paranoidModeRequestSchema>
export const paranoidModeSchema = z.strictObject({ mode: z.enum(['normal', 'paranoid']) })
export type ParanoidModeView = z.output<typeof paranoidModeSchema>

export const keyBackupSchema = z.strictObject({ passphrase: z.string().max(4096) })

const capability = z.enum(['request', 'compute', 'relay', 'witness', 'standby', 'operate'])
/** The permissions that a certificate can grant to a node. */
export const NODE_CAPABILITIES = capability.options
export type NodeCapability = z.output<typeof capability>

export const certificateRequestSchema = z.strictObject({
  capabilities: z.array(capability).max(capability.options.length),
  hours: z.number().int().min(24).max(72),
})
export type CertificateRequest = z.input<typeof certificateRequestSchema>

export const deviceKeySchema = z.object({
  provider: z.string(),
  /** A description of the threats that the device key is protected against where it is stored. */
  protects: z.string(),
})

const document = z.base64().max(2048)
export const rootAdoptionRequestSchema = z.strictObject({ root: z.string().max(64) })
export const ownerRootRequestSchema = z.strictObject({ certificate: document, adoption: document })
export const identityRevocationSchema = z.strictObject({ document })

export const ownerRootSchema = z.object({
  root: z.string(),
  /** When the owner root certified this node, in milliseconds since 1970. */
  certifiedAt: z.number(),
})
export type OwnerRootView = z.output<typeof ownerRootSchema>

export const revokedIdentitySchema = z.object({
  node: z.string(),
  root: z.string(),
  at: z.number(),
  reason: z.enum(['compromised', 'lost', 'ended']),
})
export type RevokedIdentityView = z.output<typeof revokedIdentitySchema>

export const keysSchema = z.object({
  node: z.string(),
  /** The owner root that certified this node, or null if there is none. */
  root: ownerRootSchema.nullable(),
  deviceKey: deviceKeySchema,
  keys: z.array(
    z.object({
      /** The key's purpose. The `signing` key is the node's identity, which never rotates. */
      use: z.string(),
      kid: z.string(),
      state: z.enum(['pre-active', 'active', 'grace', 'retired', 'compromised', 'destroyed']),
      sequence: z.number(),
      /** When the key becomes valid, in milliseconds since 1970. Null for the identity key. */
      notBefore: z.number().nullable(),
      expires: z.number().nullable(),
    }),
  ),
})
export type KeysView = z.output<typeof keysSchema>

export const peerKeysSchema = z.object({
  node: z.string(),
  /** For each key purpose, the peer's current key, or an error code that explains why there is none. */
  keys: z.array(
    z.object({
      use: chainUse,
      kid: z.string().nullable(),
      sequence: z.number().nullable(),
      notBefore: z.number().nullable(),
      expires: z.number().nullable(),
      code: z.string().nullable(),
    }),
  ),
})
export type PeerKeysView = z.output<typeof peerKeysSchema>

/** Routes for this node's keys. No route transmits a plaintext secret, except a backup's passphrase. */
export const keyRoutes = {
  keys: get('/v1/keys', {
    summary: "This computer's keys",
    response: keysSchema,
  }),
  /** Returns the peer's cached keys. With `how=ask` instead of `how=known`, the agent first fetches them from the peer. */
  peerKeys: get('/v1/keys/peers/:node', {
    summary: 'The keys of another computer',
    query: z.object({ how: z.enum(['known', 'ask']).optional() }),
    response: peerKeysSchema,
    client: (send) => (node: string, how: 'known' | 'ask') => send({ params: { node }, query: { how } }),
  }),
  mode: get('/v1/keys/paranoid', {
    summary: 'Whether paranoid mode is on, which allows only critical conversations',
    response: paranoidModeSchema,
  }),
  /** Entering paranoid mode revokes all rotating keys. */
  paranoid: post('/v1/keys/paranoid', {
    summary: 'Enters or leaves paranoid mode',
    body: paranoidModeRequestSchema,
    response: paranoidModeSchema,
  }),
  rotateKeys: post('/v1/keys/rotate', {
    summary: 'Rotates keys; the old ones stay valid for a grace period',
    body: keyRotationRequestSchema,
    response: keysSchema,
  }),
  /** Revokes and replaces the keys, and announces the revocation to peers. */
  keyEmergency: post('/v1/keys/emergency', {
    summary: 'Voids keys at once',
    body: emergencyKeyRotationSchema,
    response: keysSchema,
  }),
  backUpKeys: post('/v1/keys/backup', {
    summary: 'A backup of the long-term secrets, encrypted with a passphrase',
    body: keyBackupSchema,
    response: z.object({ backup: z.base64() }),
    client: (send) => async (passphrase: string) => fromBase64((await send({ body: { passphrase } })).backup),
  }),
  /** Returns a signed request for `askee authority issue`, valid for five minutes. */
  certificateRequest: post('/v1/keys/certificate', {
    summary: 'Creates a certificate request for an authority',
    body: certificateRequestSchema,
    response: z.object({ request: z.base64() }),
    client: (send) => async (request: CertificateRequest) =>
      fromBase64((await send({ body: request })).request),
  }),
  /** Adopts an owner root: returns this node's signed, permanent permission for that root to revoke the node's identity. */
  adoptRoot: post('/v1/keys/root/adoption', {
    summary: 'Lets an owner root declare this computer void',
    body: rootAdoptionRequestSchema,
    response: z.object({ adoption: z.base64() }),
    client: (send) => async (root: string) => fromBase64((await send({ body: { root } })).adoption),
  }),
  keepRoot: post('/v1/keys/root', {
    summary: 'Stores the statements that tie this computer to its owner root',
    body: ownerRootRequestSchema,
    response: ownerRootSchema,
    client: (send) => (link: { certificate: Uint8Array; adoption: Uint8Array }) =>
      send({ body: { certificate: toBase64(link.certificate), adoption: toBase64(link.adoption) } }),
  }),
  acknowledgeKeyAlarms: post('/v1/keys/alarms/acknowledge', {
    summary: 'Clears the alarms about unusual key use, because the user made those uses',
  }),
  /** Publishes an identity revocation that an owner root signed. */
  publishVoid: post('/v1/keys/void', {
    summary: 'Tells the mesh that a computer is void',
    body: identityRevocationSchema,
    response: revokedIdentitySchema,
    client: (send) => (document: Uint8Array) => send({ body: { document: toBase64(document) } }),
  }),
}
