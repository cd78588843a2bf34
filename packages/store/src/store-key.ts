import { existsSync, readFileSync } from 'node:fs'
import { AskeeError, type Random } from '@askee/core'
import { KEY_BYTES } from './derive-key.ts'
import { writeDurably } from './durable-file.ts'
import type { KeyWrapper } from './vault/epochs.ts'

const CONTEXT = 'askee/store/key/1'
/** Upper bound for the wrapped key file, far above any device key's overhead. */
const MAX_FILE_BYTES = 65_536

/**
 * Loads or creates the store key, from which all other keys are derived. It is stored at `path`, wrapped by the
 * device key. Losing that file or the device key makes the store unreadable.
 * @throws AskeeError `store/damaged`, and whatever `unwrap` throws for another device key or a modified file
 */
export async function openStoreKey(
  components: { deviceKey: KeyWrapper; random: Random },
  init: { path: string },
): Promise<Uint8Array> {
  const { path } = init
  if (!existsSync(path)) {
    const key = components.random.bytes(KEY_BYTES)
    await saveStoreKey(components.deviceKey, path, key)
    return key
  }
  const wrapped = new Uint8Array(readFileSync(path))
  const damaged = wrapped.byteLength === 0 || wrapped.byteLength > MAX_FILE_BYTES
  const key = damaged ? new Uint8Array(0) : await unwrap(components.deviceKey, path, wrapped)
  if (key.byteLength === KEY_BYTES) return key
  throw new AskeeError('store/damaged', `${path} holds no store key. Restore it from a backup.`, { path })
}

/** Unwraps the store key, adding the file's path to errors. */
async function unwrap(deviceKey: KeyWrapper, path: string, wrapped: Uint8Array): Promise<Uint8Array> {
  try {
    return await deviceKey.unwrap(wrapped, CONTEXT)
  } catch (cause) {
    if (!(cause instanceof AskeeError)) throw cause
    throw new AskeeError(cause.code, `${path}: ${cause.message}`, { path }, { cause })
  }
}

/** Wraps the store key with a device key and replaces its file atomically and durably. */
export async function saveStoreKey(deviceKey: KeyWrapper, path: string, key: Uint8Array): Promise<void> {
  writeDurably(path, await deviceKey.wrap(key, CONTEXT))
}
