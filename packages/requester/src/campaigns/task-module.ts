import { readMemoryGuardLimit } from '@askee/compute-protocol/memory-guard'
import { MAX_MODULE_BYTES } from '@askee/compute-protocol/names'
import { storeAndPinBlock } from '@askee/compute-protocol/pinned-block'
import { AskeeError, type BlockStore, BoundedMap, type Digest, digestOf } from '@askee/core'
import { type AdmittedModuleInfo, checkInterface, instrumentInThread, LARGE_MODULE_BYTES } from '@askee/wasm'
import type { CampaignRequest } from '../api.ts'

/** What a campaign needs to know about its module. */
export interface TaskModuleInfo extends Pick<AdmittedModuleInfo, 'deepStack' | 'memory'> {
  readonly digest: Digest
  readonly byteLength: number
  /** The memory that its guard declares, in bytes. */
  readonly guardedBytes: number | undefined
}

/** Reading, hashing and admitting a language runtime takes seconds, and many campaigns share one. */
const admitted = new BoundedMap<string, TaskModuleInfo>(16)

/**
 * Validates a task module.
 * @throws AskeeError `compute/spec`, or the admission error of a module that no node would run
 */
export async function validateTaskModule(
  blocks: Pick<BlockStore, 'get'>,
  { module, resources: { memoryBytes } }: Pick<CampaignRequest, 'module' | 'resources'>,
): Promise<TaskModuleInfo> {
  const digest = typeof module === 'string' ? module : digestOf(module)
  const key = `${digest}/${memoryBytes}`
  const known = admitted.get(key)
  if (known !== undefined) return known
  const bytes = typeof module === 'string' ? await blocks.get(module) : module
  if (bytes === undefined) throw notStored(digest)
  const { byteLength } = bytes
  if (byteLength > MAX_MODULE_BYTES) {
    const text = `the module: expected at most ${MAX_MODULE_BYTES} bytes, received ${byteLength}`
    throw new AskeeError('compute/spec', text)
  }
  // Checking a large module's code takes seconds, and `prepareTask` has done it. Volunteers check it again in any case.
  const admission =
    byteLength >= LARGE_MODULE_BYTES
      ? checkInterface(bytes, memoryBytes)
      : (await instrumentInThread(bytes, { abi: 'askee', maxMemoryBytes: memoryBytes })).admission
  // Nodes run it with the guard's memory, which must not exceed what the job allows.
  const guardedBytes = readMemoryGuardLimit(bytes)
  if ((guardedBytes ?? 0) > memoryBytes) {
    const text = `the module was prepared for ${guardedBytes} bytes of memory, but the job allows ${memoryBytes}: raise the memory limit or prepare the module again`
    throw new AskeeError('compute/spec', text)
  }
  const info = { ...admission, digest, byteLength, guardedBytes }
  admitted.set(key, info)
  return info
}

/**
 * Protects a module from eviction until the returned function is called.
 * @throws AskeeError `compute/spec`, `blocks/full`
 */
export async function pinTaskModule(
  blocks: BlockStore,
  module: CampaignRequest['module'],
  put: (bytes: Uint8Array) => Promise<Digest>,
): Promise<() => void> {
  if (typeof module !== 'string') return storeAndPinBlock(blocks, module, put)
  const unpin = blocks.pin(module)
  if (await blocks.has(module)) return unpin
  unpin()
  throw notStored(module)
}

function notStored(digest: Digest): AskeeError {
  const text = `the module ${digest} is no longer stored here. Send it again; if that fails too, raise --storage-gb`
  return new AskeeError('compute/spec', text)
}
