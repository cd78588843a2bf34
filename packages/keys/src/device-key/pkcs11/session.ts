import { createRequire } from 'node:module'
import type { Handle, PKCS11 } from 'pkcs11js'
import type { Pkcs11TokenCall } from './protocol.ts'

// Its constants are defined at run time, so they cannot be imported by name.
const pkcs11js: typeof import('pkcs11js') = createRequire(import.meta.url)('pkcs11js')

/** The DER-encoded object identifier of the P-256 curve (prime256v1). */
const P256 = Buffer.from('06082a8648ce3d030107', 'hex')
const TAG_BITS = 128
/** Extra space in the output buffer, for one cipher block and the authentication tag. */
const SLACK_BYTES = 64
const SIGNATURE_BYTES = 64
/** The DER header (OCTET STRING of 65 bytes) that PKCS#11 puts before an elliptic curve point. */
const POINT_PREFIX = Buffer.from('0441', 'hex')

type Call<Op extends Pkcs11TokenCall['op']> = Extract<Pkcs11TokenCall, { op: Op }>

/** A PKCS#11 failure with a `keys/*` error code, which the worker thread posts to the main thread. */
export class Pkcs11TokenError extends Error {
  readonly code: string
  constructor(code: string, text: string) {
    super(text)
    this.code = code
  }
}

/** A PKCS#11 session. Every call blocks, so this class is used only on a worker thread. */
export class Pkcs11TokenSession {
  readonly #lib: PKCS11
  readonly #session: Handle
  readonly #keys = new Map<string, Handle>()

  constructor(init: Call<'open'>) {
    this.#lib = loadLibrary(init.module)
    const slot = this.#slot(init.tokenLabel)
    this.#session = this.#lib.C_OpenSession(slot, pkcs11js.CKF_SERIAL_SESSION | pkcs11js.CKF_RW_SESSION)
    try {
      this.#lib.C_Login(this.#session, pkcs11js.CKU_USER, init.pin)
    } catch (error) {
      // A login applies to the whole process, so a second session is already logged in.
      if (pkcs11ErrorName(error) !== 'CKR_USER_ALREADY_LOGGED_IN') {
        this.#lib.C_CloseSession(this.#session)
        throw error
      }
    }
  }

  /** Returns the ID of the AES key, creating the key if missing. */
  aesKey({ label, newId }: Call<'aes-key'>): Uint8Array {
    let key = this.#find(pkcs11js.CKO_SECRET_KEY, label)
    key ??= this.#lib.C_GenerateKey(this.#session, { mechanism: pkcs11js.CKM_AES_KEY_GEN }, [
      { type: pkcs11js.CKA_CLASS, value: pkcs11js.CKO_SECRET_KEY },
      { type: pkcs11js.CKA_KEY_TYPE, value: pkcs11js.CKK_AES },
      { type: pkcs11js.CKA_VALUE_LEN, value: 32 },
      ...named(label, newId),
      ...nonExtractable,
      { type: pkcs11js.CKA_ENCRYPT, value: true },
      { type: pkcs11js.CKA_DECRYPT, value: true },
    ])
    this.#refuseExtractable(key, label)
    return new Uint8Array(this.#attribute(key, pkcs11js.CKA_ID) as Buffer)
  }

  cipher({ op, label, nonce, associated, data }: Call<'encrypt' | 'decrypt'>): Uint8Array {
    const parameter = {
      type: pkcs11js.CK_PARAMS_AES_GCM_v240,
      iv: Buffer.from(nonce),
      aad: Buffer.from(associated),
      ivBits: nonce.byteLength * 8,
      tagBits: TAG_BITS,
    }
    const mechanism = { mechanism: pkcs11js.CKM_AES_GCM, parameter }
    const output = Buffer.alloc(data.byteLength + SLACK_BYTES)
    const key = this.#requireKey(pkcs11js.CKO_SECRET_KEY, label)
    if (op === 'encrypt') {
      this.#lib.C_EncryptInit(this.#session, mechanism, key)
      return new Uint8Array(this.#lib.C_Encrypt(this.#session, Buffer.from(data), output))
    }
    this.#lib.C_DecryptInit(this.#session, mechanism, key)
    try {
      return new Uint8Array(this.#lib.C_Decrypt(this.#session, Buffer.from(data), output))
    } catch (error) {
      const name = pkcs11ErrorName(error)
      throw new Pkcs11TokenError('keys/unwrap-refused', `the token refused the ciphertext: ${name}`)
    } finally {
      output.fill(0)
    }
  }

  /** Returns the public point of the P-256 key, creating the key if `wanted` allows that. */
  ecKey({ label, wanted, newId }: Call<'ec-key'>): Uint8Array {
    let privateKey = this.#find(pkcs11js.CKO_PRIVATE_KEY, label)
    if (wanted === 'held' && privateKey === undefined) {
      throw new Pkcs11TokenError('keys/no-key', `the token has no key "${label}"`)
    }
    if (wanted === 'new' && privateKey !== undefined) {
      throw new Pkcs11TokenError('keys/key-held', `the token holds a key "${label}" already`)
    }
    privateKey ??= this.#lib.C_GenerateKeyPair(
      this.#session,
      { mechanism: pkcs11js.CKM_EC_KEY_PAIR_GEN },
      [
        ...named(label, newId),
        { type: pkcs11js.CKA_EC_PARAMS, value: P256 },
        { type: pkcs11js.CKA_VERIFY, value: true },
      ],
      [...named(label, newId), ...nonExtractable, { type: pkcs11js.CKA_SIGN, value: true }],
    ).privateKey
    this.#refuseExtractable(privateKey, label)
    const publicKey = this.#requireKey(pkcs11js.CKO_PUBLIC_KEY, label)
    const value = this.#attribute(publicKey, pkcs11js.CKA_EC_POINT) as Buffer
    if (value.byteLength !== 67 || !value.subarray(0, 2).equals(POINT_PREFIX)) {
      throw new Pkcs11TokenError('keys/pkcs11', `the key "${label}" of the token is not on P-256`)
    }
    return new Uint8Array(value.subarray(2))
  }

  /** Signs a precomputed digest with ECDSA, because SoftHSM lacks the combined mechanism CKM_ECDSA_SHA256. */
  sign({ label, digest }: Call<'sign'>): Uint8Array {
    const key = this.#requireKey(pkcs11js.CKO_PRIVATE_KEY, label)
    this.#lib.C_SignInit(this.#session, { mechanism: pkcs11js.CKM_ECDSA }, key)
    return new Uint8Array(this.#lib.C_Sign(this.#session, Buffer.from(digest), Buffer.alloc(SIGNATURE_BYTES)))
  }

  /** Closes the session but does not finalize the library, which other sessions in this process may use. */
  close(): void {
    this.#lib.C_CloseSession(this.#session)
  }

  #slot(tokenLabel: string): Handle {
    const labels: string[] = []
    for (const slot of this.#lib.C_GetSlotList(true)) {
      const label = this.#lib.C_GetTokenInfo(slot).label.trimEnd()
      if (label === tokenLabel) return slot
      if (label !== '') labels.push(label)
    }
    throw new Pkcs11TokenError(
      'keys/no-token',
      `no token is labelled "${tokenLabel}"; there ${labels.length === 0 ? 'is none' : `is: ${labels.join(', ')}`}. Plug it in, or initialise one.`,
    )
  }

  #requireKey(kind: number, label: string): Handle {
    const name = `${kind}/${label}`
    const key = this.#keys.get(name) ?? this.#find(kind, label)
    if (key === undefined) throw new Pkcs11TokenError('keys/pkcs11', `the token has no key "${label}"`)
    this.#keys.set(name, key)
    return key
  }

  #find(kind: number, label: string): Handle | undefined {
    this.#lib.C_FindObjectsInit(this.#session, [
      { type: pkcs11js.CKA_CLASS, value: kind },
      { type: pkcs11js.CKA_LABEL, value: label },
    ])
    try {
      return this.#lib.C_FindObjects(this.#session, 1)[0]
    } finally {
      this.#lib.C_FindObjectsFinal(this.#session)
    }
  }

  #attribute(key: Handle, type: number): Buffer | undefined {
    return this.#lib.C_GetAttributeValue(this.#session, key, [{ type }])[0]?.value as Buffer | undefined
  }

  #refuseExtractable(key: Handle, label: string): void {
    if (this.#attribute(key, pkcs11js.CKA_EXTRACTABLE)?.[0] === 0) return
    throw new Pkcs11TokenError(
      'keys/pkcs11',
      `the key "${label}" can be extracted from the token. Remove it; Askee then creates a safe one.`,
    )
  }
}

/** Attributes that keep a key from leaving the token, even in wrapped form. */
const nonExtractable = [
  { type: pkcs11js.CKA_PRIVATE, value: true },
  { type: pkcs11js.CKA_SENSITIVE, value: true },
  { type: pkcs11js.CKA_EXTRACTABLE, value: false },
]

function named(label: string, id: Uint8Array): { type: number; value: string | boolean | Buffer }[] {
  return [
    { type: pkcs11js.CKA_TOKEN, value: true },
    { type: pkcs11js.CKA_LABEL, value: label },
    { type: pkcs11js.CKA_ID, value: Buffer.from(id) },
  ]
}

function loadLibrary(module: string): PKCS11 {
  const lib = new pkcs11js.PKCS11()
  try {
    lib.load(module)
  } catch (error) {
    throw new Pkcs11TokenError('keys/no-pkcs11', `${module} cannot be loaded: ${(error as Error).message}`)
  }
  try {
    lib.C_Initialize({ flags: pkcs11js.CKF_OS_LOCKING_OK })
  } catch (error) {
    if (pkcs11ErrorName(error) !== 'CKR_CRYPTOKI_ALREADY_INITIALIZED') throw error
  }
  return lib
}

/** The `CKR_…` name of a failed call. */
export function pkcs11ErrorName(error: unknown): string {
  return error instanceof Error ? (/CKR_\w+/.exec(error.message)?.[0] ?? error.message) : String(error)
}
