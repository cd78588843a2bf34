/** The worker thread that drives a PKCS#11 token. Its calls block, some for seconds, so they must not run on the main thread. */
import { parentPort } from 'node:worker_threads'
import type { Pkcs11TokenCall, Pkcs11TokenRequest, Pkcs11TokenResponse } from './protocol.ts'
import { Pkcs11TokenError, Pkcs11TokenSession, pkcs11ErrorName } from './session.ts'

const NOTHING = new Uint8Array(0)
let session: Pkcs11TokenSession | undefined

function answer(call: Pkcs11TokenCall): Uint8Array {
  if (call.op === 'open') {
    session = new Pkcs11TokenSession(call)
    return NOTHING
  }
  if (session === undefined) throw new Pkcs11TokenError('keys/closed', 'the token is not open')
  switch (call.op) {
    case 'aes-key':
      return session.aesKey(call)
    case 'encrypt':
    case 'decrypt':
      return session.cipher(call)
    case 'ec-key':
      return session.ecKey(call)
    case 'sign':
      return session.sign(call)
    case 'close':
      session.close()
      session = undefined
      return NOTHING
  }
}

function refusal(error: unknown): { code: string; text: string } {
  if (error instanceof Pkcs11TokenError) return { code: error.code, text: error.message }
  const name = pkcs11ErrorName(error)
  if (name === 'CKR_PIN_INCORRECT' || name === 'CKR_PIN_LEN_RANGE' || name === 'CKR_PIN_INVALID') {
    return { code: 'keys/wrong-pin', text: 'the token refused the PIN. Too many wrong ones lock it.' }
  }
  if (name === 'CKR_PIN_LOCKED') {
    return { code: 'keys/pin-locked', text: 'the token is locked; its security officer can unlock it' }
  }
  return { code: 'keys/pkcs11', text: `the token answered ${name}` }
}

parentPort?.on('message', ({ id, call }: Pkcs11TokenRequest) => {
  let reply: Pkcs11TokenResponse
  try {
    reply = { id, value: answer(call) }
  } catch (error) {
    reply = { id, ...refusal(error) }
  }
  parentPort?.postMessage(reply)
})
