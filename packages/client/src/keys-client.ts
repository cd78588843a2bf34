import { fromBase64, toBase64 } from '@askee/core'
import { z } from 'zod'
import type { Call } from './consent-client.ts'
import {
  type CertificateRequest,
  type KeyEmergencyRequest,
  type KeysView,
  keysSchema,
  type ParanoidRequest,
  type ParanoidView,
  type PeerKeysView,
  paranoidSchema,
  peerKeysSchema,
  type RootTieView,
  type RotateKeysRequest,
  rootTieSchema,
  type VoidedView,
  voidedSchema,
} from './keys-schema.ts'

/** The key routes of the control API. They transmit no plaintext secret except a backup's passphrase. */
export interface KeysClient {
  keys(): Promise<KeysView>
  /**
   * Returns a peer's keys.
   * @param how `known` reads the cache; `ask` fetches them from the peer first
   */
  peerKeys(node: string, how: 'known' | 'ask'): Promise<PeerKeysView>
  /** Rotates the keys of all or the given uses. The old keys enter their grace period. */
  rotateKeys(request: RotateKeysRequest): Promise<KeysView>
  /** Revokes and replaces keys immediately, and announces it. */
  keyEmergency(request: KeyEmergencyRequest): Promise<KeysView>
  /** Returns whether the node is in paranoid mode. */
  mode(): Promise<ParanoidView>
  /** Enters or leaves paranoid mode. Entering revokes all rotating keys. */
  paranoid(request: ParanoidRequest): Promise<ParanoidView>
  /** Returns this node's signed, permanent authorization for the root to revoke it. */
  adoptRoot(root: string): Promise<Uint8Array>
  /** Stores the root's certificate and this node's adoption. */
  keepRoot(tie: { certificate: Uint8Array; adoption: Uint8Array }): Promise<RootTieView>
  /** Publishes an identity revocation that an owner root signed. */
  publishVoid(document: Uint8Array): Promise<VoidedView>
  /** Returns a signed request for `askee authority issue`, valid for five minutes. */
  certificateRequest(request: CertificateRequest): Promise<Uint8Array>
  /** Returns the node's long-lived secrets, encrypted with the passphrase. */
  backUpKeys(passphrase: string): Promise<Uint8Array>
}

export function keysClient(call: Call): KeysClient {
  return {
    keys: () => call(keysSchema, 'GET', '/v1/keys'),
    peerKeys: (node, how) =>
      call(peerKeysSchema, 'GET', `/v1/keys/peers/${encodeURIComponent(node)}?how=${how}`),
    rotateKeys: (request) => call(keysSchema, 'POST', '/v1/keys/rotate', request),
    keyEmergency: (request) => call(keysSchema, 'POST', '/v1/keys/emergency', request),
    mode: () => call(paranoidSchema, 'GET', '/v1/keys/paranoid'),
    paranoid: (request) => call(paranoidSchema, 'POST', '/v1/keys/paranoid', request),
    adoptRoot: async (root) => {
      const answer = z.object({ adoption: z.base64() })
      return fromBase64((await call(answer, 'POST', '/v1/keys/root/adoption', { root })).adoption)
    },
    keepRoot: ({ certificate, adoption }) =>
      call(rootTieSchema, 'POST', '/v1/keys/root', {
        certificate: toBase64(certificate),
        adoption: toBase64(adoption),
      }),
    publishVoid: (document) => call(voidedSchema, 'POST', '/v1/keys/void', { document: toBase64(document) }),
    certificateRequest: async (request) => {
      const answer = z.object({ request: z.base64() })
      return fromBase64((await call(answer, 'POST', '/v1/keys/certificate', request)).request)
    },
    backUpKeys: async (passphrase) => {
      const answer = z.object({ backup: z.base64() })
      return fromBase64((await call(answer, 'POST', '/v1/keys/backup', { passphrase })).backup)
    },
  }
}
