import type { KeysView, keyRoutes, PeerKeysView } from '@askee/client'
import { errorCode, type NodeId, toBase64 } from '@askee/core'
import { HOUR } from '@askee/core/units'
import { computeKeyId, type DeviceKey, publicKeyFromNodeId, ROTATING_KEY_USES, signAlert } from '@askee/keys'
import { backUpSecrets } from '@askee/recovery/node'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import type { NodeKeyService } from './service.ts'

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

export function createKeyHandlers(
  components: Uses<'keyUsage' | 'nodeKeys' | 'ownerRoot' | 'signedCodes'>,
): RouteHandlers<typeof keyRoutes> {
  const { identity, secrets, clock, nodeKeys, ownerRoot } = components
  const { conversations } = nodeKeys
  const view = (): KeysView => {
    const kid = computeKeyId('signing', identity.publicKey)
    const signing = {
      use: 'signing',
      kid,
      state: 'active',
      sequence: 0,
      notBefore: null,
      expires: null,
    } as const
    const keys = [signing, ...nodeKeys.keys()].map(({ use, kid, state, sequence, notBefore, expires }) => {
      return { use, kid, state, sequence, notBefore, expires }
    })
    return { node: identity.id, root: ownerRoot.tie(), deviceKey: toDeviceKeyView(secrets.deviceKey), keys }
  }

  return {
    keys: view,
    acknowledgeKeyAlarms: async () => void (await components.keyUsage.acknowledge()),
    rotateKeys: ({ body }) => nodeKeys.rotate(body.uses).then(view),
    keyEmergency: ({ body }) => nodeKeys.emergency(body.reason, body.uses).then(view),
    backUpKeys: async ({ body }) => ({
      backup: toBase64(await backUpSecrets(secrets.keyStore, secrets.sealing.key, body.passphrase)),
    }),
    certificateRequest: async ({ body }) => {
      // Loaded on demand, because most nodes use no certificate authority.
      const { createCertificateRequest } = await import('@askee/keys/authority')
      components.signedCodes.recordFile('certificate', body.capabilities.toSorted().join(), body.hours * HOUR)
      return { request: toBase64(createCertificateRequest(identity, { ...body, now: clock.now() })) }
    },
    peerKeys: async (request) => {
      const node = request.params.node as NodeId
      // Throws for an invalid node ID.
      publicKeyFromNodeId(node)
      if (request.query.how === 'ask') await nodeKeys.ask(node)
      return peerView(nodeKeys, node)
    },
    mode: () => ({ mode: conversations.mode() }),
    paranoid: async ({ body: { action, reason } }) => {
      const alert = {
        action,
        reason,
        node: identity.id,
        sequence: conversations.nextAlert(),
        at: clock.now(),
      }
      // Only the owner's signature can end paranoid mode.
      await conversations.alert(signAlert(secrets.owner, alert))
      return { mode: conversations.mode() }
    },
    adoptRoot: async ({ body }) => ({ adoption: toBase64(await ownerRoot.adopt(body.root as NodeId)) }),
    keepRoot: ({ body }) =>
      ownerRoot.keep(Buffer.from(body.certificate, 'base64'), Buffer.from(body.adoption, 'base64')),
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
