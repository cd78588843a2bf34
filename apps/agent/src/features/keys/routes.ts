import type { KeysView, keyRoutes, PeerKeysView } from '@askee/client'
import { type Clock, errorCode, type NodeId } from '@askee/core'
import {
  computeKeyId,
  type DeviceKey,
  type Identity,
  publicKeyFromNodeId,
  ROTATING_KEY_USES,
  signAlert,
} from '@askee/keys'
import type { RouteHandlers } from '../../http/register-routes.ts'
import type { OwnerRootService } from './owner-root.ts'
import type { NodeKeyService } from './service.ts'

export interface KeyRouteComponents {
  /** The owner's identity. Only its signature can end paranoid mode. */
  readonly volunteer: Identity
  readonly identity: Identity
  readonly nodeKeys: NodeKeyService
  readonly deviceKey: DeviceKey
  readonly clock: Clock
  readonly ownerRoot: OwnerRootService
  /** Returns the long-lived secrets, encrypted with a passphrase. */
  readonly backUp: (passphrase: string) => Promise<Uint8Array>
}

/** A description of the protection that each device key provider gives, shown beside the provider's name. */
const PROTECTS: Readonly<Record<DeviceKey['provider'], string>> = {
  software: 'a file beside the data: protects only copies of the disk without that file',
  keychain: 'in the keychain of the operating system: protects while you are not logged in',
  passphrase: 'behind a passphrase: protects the disk while the agent does not run',
  pkcs11: 'in a token: protects the disk, and the key itself never leaves the token',
}

export function toDeviceKeyView({ provider }: Pick<DeviceKey, 'provider'>): KeysView['deviceKey'] {
  return { provider, protects: PROTECTS[provider] }
}

export function createKeyHandlers(components: KeyRouteComponents): RouteHandlers<typeof keyRoutes> {
  const { identity, nodeKeys, ownerRoot } = components
  const { conversations } = nodeKeys
  const view = async (): Promise<KeysView> => ({
    node: identity.id,
    root: ownerRoot.tie(),
    deviceKey: toDeviceKeyView(components.deviceKey),
    keys: [
      {
        use: 'signing',
        kid: computeKeyId('signing', identity.publicKey),
        state: 'active',
        sequence: 0,
        notBefore: null,
        expires: null,
      },
      ...nodeKeys.keys().map(({ use, kid, state, sequence, notBefore, expires }) => ({
        use,
        kid,
        state,
        sequence,
        notBefore,
        expires,
      })),
    ],
  })

  return {
    keys: view,
    rotateKeys: async ({ body }) => {
      await nodeKeys.rotate(body.uses)
      return view()
    },
    keyEmergency: async ({ body }) => {
      const { reason, uses } = body
      await nodeKeys.emergency(reason, uses)
      return view()
    },
    backUpKeys: async ({ body }) => {
      const backup = await components.backUp(body.passphrase)
      return { backup: Buffer.from(backup).toString('base64') }
    },
    certificateRequest: async ({ body }) => {
      // Loaded on demand, because most nodes use no certificate authority.
      const { createCertificateRequest } = await import('@askee/keys/authority')
      const now = components.clock.now()
      const request = createCertificateRequest(identity, { ...body, now })
      return { request: Buffer.from(request).toString('base64') }
    },
    peerKeys: async (request) => {
      const node = request.params.node as NodeId
      // Throws for an invalid node ID.
      publicKeyFromNodeId(node)
      if (request.query.how === 'ask') await nodeKeys.ask(node)
      return peerView(nodeKeys, node)
    },
    mode: () => ({ mode: conversations.mode() }),
    paranoid: async ({ body }) => {
      const { action, reason } = body
      const sequence = conversations.nextAlert()
      const alert = { action, reason, node: components.identity.id, sequence, at: components.clock.now() }
      await conversations.alert(signAlert(components.volunteer, alert))
      return { mode: conversations.mode() }
    },
    adoptRoot: async ({ body }) => {
      const adoption = await ownerRoot.adopt(body.root as NodeId)
      return { adoption: Buffer.from(adoption).toString('base64') }
    },
    keepRoot: ({ body }) => {
      const { certificate, adoption } = body
      return ownerRoot.keep(Buffer.from(certificate, 'base64'), Buffer.from(adoption, 'base64'))
    },
    publishVoid: ({ body }) => ownerRoot.publish(Buffer.from(body.document, 'base64')),
  }
}

function peerView(nodeKeys: NodeKeyService, node: NodeId): PeerKeysView {
  const keys = ROTATING_KEY_USES.map((use) => {
    try {
      const { kid, sequence, notBefore, expires } = nodeKeys.known(node, use)
      return { use, kid, sequence, notBefore, expires, code: null }
    } catch (error) {
      const code = errorCode(error)
      if (code === undefined) throw error
      return { use, kid: null, sequence: null, notBefore: null, expires: null, code }
    }
  })
  return { node, keys }
}
