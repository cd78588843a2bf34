/**
 * The prepared programs that one user's nodes share. The cache outlasts their consents, so each entry is encrypted with a key
 * that is derived from the program itself. Only a node that receives the same program can read it.
 */
import { type Cipheriv, createCipheriv, createDecipheriv, createHmac, type Decipheriv } from 'node:crypto'
import { mkdirSync, realpathSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { deserialize, serialize } from 'node:v8'
import { systemRandom, systemTimers } from '@askee/core'
import { MIB, MINUTE } from '@askee/core/units'
import { toolchainCachePath } from '@askee/toolchain/cache'
import type { instrumentInThread } from '@askee/wasm'
import { printNote } from '../../terminal/output.ts'

/** How long a node waits for another that is preparing the same module. A scheduler may have suspended that one. */
const CACHE_TIMEOUT = 5 * MINUTE
const STICKY = 0o1000
const CIPHER = 'aes-256-gcm'
const NONCE_BYTES = 12

type InstrumentedModule = Awaited<ReturnType<typeof instrumentInThread>>
type SealedModule = Readonly<Record<'nonce' | 'bytes' | 'tag', Uint8Array>>

/**
 * Returns a function that instruments each large module once for all of this user's nodes, in the cache of `askee run`.
 * Returns undefined if another user could replace a module there.
 */
export function openProgramCache(): typeof instrumentInThread | undefined {
  const folder = toolchainCachePath()
  if (!isPrivateFolder(folder))
    return void printNote(
      `warning: runtimes are not cached: only this user may write to ${folder} and its parents. ASKEE_CACHE names another folder`,
    )
  return async (bytes, options = {}, signal) => {
    const { instrumentInThread, LARGE_MODULE_BYTES } = await import('@askee/wasm')
    let own: ReturnType<typeof instrumentInThread> | undefined
    const instrument = () => {
      own ??= instrumentInThread(bytes, options, signal)
      return own
    }
    if (bytes.byteLength < LARGE_MODULE_BYTES) return instrument()
    const { convertModuleWithCache } = await import('@askee/jobs')
    // The program's digest would not do as the key, because manifests publish it.
    const key = createHmac('sha256', 'askee program cache').update(bytes).digest()
    const name = createHmac('sha256', key).update('name').digest('hex')
    const convert = async () => seal(key, await instrument())
    const cached = convertModuleWithCache(bytes, options, 'for borrowed nodes', convert, () => {}, name).then(
      (sealed) => own ?? unseal(key, sealed),
    )
    const late = Promise.withResolvers<void>()
    const cancel = systemTimers.after(CACHE_TIMEOUT, late.resolve)
    return Promise.race([cached, late.promise.then(instrument)]).finally(cancel)
  }
}

function seal(key: Uint8Array, module: InstrumentedModule): SealedModule {
  const [nonce, bytes] = [systemRandom.bytes(NONCE_BYTES), serialize(module)]
  const cipher = createCipheriv(CIPHER, key, nonce)
  transformInPlace(cipher, bytes)
  return { nonce, bytes, tag: cipher.getAuthTag() }
}

function unseal(key: Uint8Array, { nonce, bytes, tag }: SealedModule): InstrumentedModule {
  transformInPlace(createDecipheriv(CIPHER, key, nonce).setAuthTag(tag), bytes)
  return deserialize(bytes)
}

/** A node has too little memory for another copy of an interpreter. */
function transformInPlace(cipher: Cipheriv | Decipheriv, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.byteLength; at += MIB)
    bytes.set(cipher.update(bytes.subarray(at, at + MIB)), at)
  cipher.final()
}

/** Whether no other user can change the folder's content, or replace the folder. */
function isPrivateFolder(folder: string): boolean {
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    if (process.platform === 'win32') return true
    const isSafe = (path: string, isParent: boolean): boolean => {
      const { uid, mode } = statSync(path)
      const isClosed = (mode & 0o022) === 0 || (isParent && (mode & STICKY) !== 0)
      const parent = dirname(path)
      return [0, process.geteuid?.()].includes(uid) && isClosed && (parent === path || isSafe(parent, true))
    }
    return isSafe(folder, false) && isSafe(realpathSync(folder), false)
  } catch {
    return false
  }
}
