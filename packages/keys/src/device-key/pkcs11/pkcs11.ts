import { type Random, sha256 } from '@askee/core'
import type { DeviceKey } from '../device-key.ts'
import { deviceKeyFromCipher, KEY_ID_BYTES, type WrappingCipher } from '../wrapping.ts'
import { ID_BYTES, type Pkcs11TokenInit, withPkcs11Token } from './token.ts'

export interface Pkcs11DeviceKeyInit extends Pkcs11TokenInit {
  /** The key's label in the token. The key is created if missing. */
  readonly keyLabel: string
  readonly random: Random
}

/**
 * Opens a non-extractable AES-256 device key in a PKCS#11 token (HSM or smart card). The token itself does all wrapping. If the
 * key labeled `keyLabel` can be extracted from the token, the key is rejected.
 * @throws AskeeError `keys/no-pkcs11`, `keys/no-token`, `keys/wrong-pin`, `keys/pin-locked`, `keys/pkcs11`
 */
export async function openPkcs11DeviceKey(init: Pkcs11DeviceKeyInit): Promise<DeviceKey> {
  const { keyLabel: label, random } = init
  return withPkcs11Token(init, async (token) => {
    // A key that another program created may have an ID of any length.
    const id = await token.call({ op: 'aes-key', label, newId: random.bytes(ID_BYTES) })
    const hash = sha256('askee/device-key/token/1\0', id)
    const cipher: WrappingCipher = {
      keyId: new Uint8Array(hash.subarray(0, KEY_ID_BYTES)),
      seal: (nonce, associated, data) => token.call({ op: 'encrypt', label, nonce, associated, data }),
      open: (nonce, associated, data) => token.call({ op: 'decrypt', label, nonce, associated, data }),
      close: () => token.close(),
    }
    return deviceKeyFromCipher('pkcs11', cipher, random)
  })
}
