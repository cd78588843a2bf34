import { Worker } from 'node:worker_threads'
import { AskeeError } from '@askee/core'
import type { Pkcs11TokenCall, Pkcs11TokenResponse } from './protocol.ts'

/** Length of the CKA_ID of keys that Askee creates. */
export const ID_BYTES = 16

export interface Pkcs11TokenInit {
  /** Path of the PKCS#11 library, e.g. `/usr/lib/softhsm/libsofthsm2.so`. */
  readonly module: string
  readonly tokenLabel: string
  /** Supplies the token's PIN. It is called once, when the token is opened. */
  readonly pin: () => Promise<string>
}

/** A PKCS#11 token (HSM or smart card) that is accessed through a worker thread. Calls complete in order. */
interface Pkcs11Token {
  call(call: Pkcs11TokenCall): Promise<Uint8Array>
  close(): Promise<void>
}

/**
 * Opens a session with a token (PKCS#11 2.40) and passes it to `adopt`, whose result then owns it. A failure closes the session.
 * @throws AskeeError `keys/no-pkcs11`, `keys/no-token`, `keys/wrong-pin`, `keys/pin-locked`, `keys/pkcs11`
 */
export async function withPkcs11Token<T>(
  init: Pkcs11TokenInit,
  adopt: (token: Pkcs11Token) => Promise<T>,
): Promise<T> {
  const pin = await init.pin()
  const token = startThread()
  try {
    await token.call({ op: 'open', module: init.module, tokenLabel: init.tokenLabel, pin })
    return await adopt(token)
  } catch (error) {
    await token.close()
    throw error
  }
}

function startThread(): Pkcs11Token {
  const worker = new Worker(new URL('./worker.ts', import.meta.url))
  // Only a pending call keeps the process alive.
  worker.unref()
  const waiting = new Map<number, { resolve(value: Uint8Array): void; reject(error: unknown): void }>()
  let next = 0
  let ended: AskeeError | undefined

  const end = (error: AskeeError): void => {
    ended ??= error
    for (const { reject } of waiting.values()) reject(ended)
    waiting.clear()
  }
  worker.on('message', (response: Pkcs11TokenResponse) => {
    const pending = waiting.get(response.id)
    waiting.delete(response.id)
    if (waiting.size === 0) worker.unref()
    if ('value' in response) pending?.resolve(response.value)
    else pending?.reject(new AskeeError(response.code, response.text))
  })
  worker.on('error', (cause) => {
    const message =
      'PKCS#11 cannot be used: the optional dependency pkcs11js is missing or broken. Install with its install script allowed, or choose another provider.'
    end(new AskeeError('keys/no-pkcs11', message, {}, { cause }))
  })
  worker.on('exit', () => end(new AskeeError('keys/closed', 'the token was closed; open it again')))

  const call = (request: Pkcs11TokenCall): Promise<Uint8Array> => {
    if (ended !== undefined) return Promise.reject(ended)
    return new Promise((resolve, reject) => {
      const id = next++
      waiting.set(id, { resolve, reject })
      worker.ref()
      worker.postMessage({ id, call: request })
    })
  }
  return {
    call,
    async close() {
      await call({ op: 'close' }).catch(() => undefined)
      await worker.terminate()
    },
  }
}
