import { digestOf, toHex, utf8 } from '@askee/core'
import type { Identity } from '@askee/keys'
import { Key, type Metadata, type Root, Signature } from '@tufjs/models'
import type { RoleMetadata, RoleName } from '../metadata.ts'

/** A maintainer's signing key for one TUF role. */
export interface RoleKey {
  readonly role: RoleName
  readonly identity: Identity
}

/** Converts an Ed25519 public key to TUF's key format. */
export function toTufKey(publicKey: Uint8Array): Key {
  const keyval = { public: toHex(publicKey) }
  const keyID = digestOf(utf8(JSON.stringify({ keytype: 'ed25519', keyval, scheme: 'ed25519' })))
  return new Key({ keyID, keyType: 'ed25519', scheme: 'ed25519', keyVal: keyval })
}

/** Signs the metadata with each of `keys` that `root` authorizes for the role. */
export function signMetadata(
  keys: readonly RoleKey[],
  root: Metadata<Root>,
  role: RoleName,
  metadata: RoleMetadata,
): void {
  for (const { identity } of keys) {
    const { keyID } = toTufKey(identity.publicKey)
    if (root.signed.roles[role]?.keyIDs.includes(keyID) !== true) continue
    metadata.sign((bytes) => new Signature({ keyID, sig: toHex(identity.sign(bytes)) }))
  }
}
