/** Whether a key must already exist (`held`), must not exist yet (`new`), or is created if missing (`either`). */
export type KeyOpenMode = 'held' | 'new' | 'either'

/** A request to the worker thread that drives a PKCS#11 token. Byte arrays in it are copied between the threads, never shared. */
export type Pkcs11TokenCall =
  | { readonly op: 'open'; readonly module: string; readonly tokenLabel: string; readonly pin: string }
  /** Returns the ID of a non-extractable AES-256 key. If the key is missing, it is created with the ID `newId`. */
  | { readonly op: 'aes-key'; readonly label: string; readonly newId: Uint8Array }
  | {
      readonly op: 'encrypt' | 'decrypt'
      readonly label: string
      readonly nonce: Uint8Array
      readonly associated: Uint8Array
      readonly data: Uint8Array
    }
  /** Returns the 65-byte public point of a non-extractable P-256 key. A missing key is created as `newId` if `wanted` allows. */
  | {
      readonly op: 'ec-key'
      readonly label: string
      readonly wanted: KeyOpenMode
      readonly newId: Uint8Array
    }
  /** Signs a SHA-256 digest with ECDSA and returns r‖s, 64 bytes. */
  | { readonly op: 'sign'; readonly label: string; readonly digest: Uint8Array }
  | { readonly op: 'close' }

export interface Pkcs11TokenRequest {
  readonly id: number
  readonly call: Pkcs11TokenCall
}

export type Pkcs11TokenResponse =
  | { readonly id: number; readonly value: Uint8Array }
  | { readonly id: number; readonly code: string; readonly text: string }
