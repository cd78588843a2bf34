import { errorText } from '@askee/core'
import {
  INSTRUMENTATION_CACHE_VERSION,
  instrumentInThread,
  LARGE_MODULE_BYTES,
  meteringKeyOf,
  reuseMeteredCode,
} from '@askee/wasm'
import type { RequesterComponents } from '../components.ts'

/** The index lists this many modules. The block store evicts their blocks like any others. */
const MAX_ENTRIES = 16

/**
 * Meters a module for the referee. A large one takes seconds, so it is reused across jobs, memory sizes and restarts. It may
 * be a private program, so it is written only to the block store, which is encrypted.
 * @throws AskeeError `wasm/*`, `fault/*`, or the signal's reason
 */
export async function meterModule(
  { blocks, logger, meteredModules }: Pick<RequesterComponents, 'blocks' | 'logger' | 'meteredModules'>,
  module: { readonly bytes: Uint8Array; readonly memoryBytes: number },
  signal: AbortSignal,
): Promise<Uint8Array> {
  const options = { abi: 'askee', maxMemoryBytes: module.memoryBytes } as const
  const meter = async (): Promise<Uint8Array> =>
    (await instrumentInThread(module.bytes, options, signal)).bytes
  if (meteredModules === undefined || module.bytes.byteLength < LARGE_MODULE_BYTES) return meter()
  const meteringKey = meteringKeyOf(module.bytes)
  const key = `${INSTRUMENTATION_CACHE_VERSION}/${meteringKey}`
  const load = async (): Promise<Uint8Array | undefined> => {
    const block = meteredModules.readIndex().find((entry) => entry.key === key)?.block
    const stored = block && (await blocks.get(block))
    const local = stored === undefined ? await meteredModules.findLocal(meteringKey) : undefined
    const found = stored ?? local
    return found && reuseMeteredCode(found, module.bytes, module.memoryBytes, local).bytes
  }
  const cached = await load().catch(() => undefined)
  if (cached !== undefined) return cached
  const metered = await meter()
  try {
    const block = await blocks.put(metered)
    const others = meteredModules.readIndex().filter((entry) => entry.key !== key)
    meteredModules.writeIndex([...others, { key, block }].slice(-MAX_ENTRIES))
  } catch (error) {
    logger.warn({ error: errorText(error) }, 'a prepared program could not be saved')
  }
  return metered
}
