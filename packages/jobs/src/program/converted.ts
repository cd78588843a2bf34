import { existsSync, readdirSync, statSync } from 'node:fs'
import { readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { deserialize, serialize } from 'node:v8'
import { crc32 } from 'node:zlib'
import { assertDiskSpace, type Digest, digestOf, isDiskFull, systemClock, utf8 } from '@askee/core'
import { ensureCachedFolder, toolchainCachePath } from '@askee/toolchain/cache'
import { type Emit, note } from '../events.ts'

/** Conversions of modules of at least this size are cached. A smaller module takes only a second or two. */
export const LARGE_MODULE_THRESHOLD_BYTES = 16 * 2 ** 20
/** The purpose of a conversion that instruments a module. */
export const FOR_THIS_MACHINE = 'for this computer'
const PREFIX = 'converted-'
/** Maximum number of converted modules in the cache. Each takes about as much disk space as the original module. */
const MAX_ENTRIES = 6
const CODE_FOLDERS = [
  'packages/jobs/src/program',
  'packages/wasm/src',
  'packages/wasi/src',
  'packages/wasi/compiled',
]

let loadedCode: Digest | undefined

/** Hashing a large module takes most of a second, so each is hashed only once. */
export const moduleDigests = new WeakMap<Uint8Array, Digest>()

export function digestOfModule(module: Uint8Array): Digest {
  const digest = moduleDigests.get(module) ?? digestOf(module)
  moduleDigests.set(module, digest)
  return digest
}

/**
 * Runs `convert` on a module. For a large module, such as an interpreter, the result is cached on disk.
 * @param options everything besides the module that the result depends on
 * @param purpose the end of the progress message "Preparing the program …", such as "as a task"
 * @param identity stands for the module's content. Default: its digest
 * @internal
 */
export async function convertModuleWithCache<T>(
  module: Uint8Array,
  options: object,
  purpose: string,
  convert: () => T | Promise<T>,
  emit: Emit,
  identity?: string,
): Promise<T> {
  if (module.byteLength < LARGE_MODULE_THRESHOLD_BYTES) return convert()
  return convertWithCache(identity ?? digestOfModule(module), options, purpose, convert, emit)
}

/** Like {@link convertModuleWithCache}, for a large module for whose content `identity` stands. */
export async function convertWithCache<T>(
  identity: string,
  options: object,
  purpose: string,
  convert: () => T | Promise<T>,
  emit: Emit,
): Promise<T> {
  const name = entryName(identity, options, purpose)
  let fresh: T | undefined
  const load = async (): Promise<T | undefined> => {
    const folder = await ensureCachedFolder(
      name,
      async (scratch) => {
        emit(
          note(
            'preparing',
            `Preparing the program ${purpose}. This takes some seconds, and happens only once.`,
          ),
        )
        fresh = await convert()
        const bytes = serialize(fresh)
        assertDiskSpace(scratch, bytes.byteLength)
        await writeFile(join(scratch, 'result'), [bytes, checksumOf(bytes)])
      },
      (text) => emit(note('preparing', text)),
    )
    const now = new Date(systemClock.now())
    await utimes(folder, now, now)
    if (fresh !== undefined) await evict()
    return fresh ?? readEntry(folder)
  }
  try {
    return (await load()) ?? (await load()) ?? (await convert())
  } catch (error) {
    // A full or read-only cache costs only time.
    if ((error as NodeJS.ErrnoException).syscall === undefined && !isDiskFull(error)) throw error
    return fresh ?? convert()
  }
}

/** Returns the cached module with this `meteringKeyOf` that a run on this machine has metered. It adds nothing to the cache. */
export async function findMeteredModule(key: Digest): Promise<Uint8Array | undefined> {
  const name = entryName(key, {}, FOR_THIS_MACHINE)
  const folder = join(toolchainCachePath(), name)
  return existsSync(folder) ? (await readEntry<{ bytes: Uint8Array }>(folder))?.bytes : undefined
}

function entryName(identity: string, options: object, purpose: string): string {
  // A process that outlives an update must not read the entries of the new code.
  loadedCode ??= digestOfCode()
  return PREFIX + digestOf(utf8(JSON.stringify([identity, options, purpose, loadedCode]))).slice(0, 32)
}

function checksumOf(bytes: Uint8Array): Buffer {
  return Buffer.from(Uint32Array.of(crc32(bytes)).buffer)
}

/** Reads a cache entry. A damaged one is removed instead. */
async function readEntry<T>(folder: string): Promise<T | undefined> {
  const stored = await readFile(join(folder, 'result')).catch(() => Buffer.alloc(0))
  const bytes = stored.subarray(0, -4)
  if (bytes.byteLength > 0 && checksumOf(bytes).equals(stored.subarray(-4))) return deserialize(bytes)
  await rm(folder, { recursive: true, force: true })
  return undefined
}

/**
 * Returns a value that changes whenever Askee's own code does, so that an update invalidates the cache. In a checkout the
 * value is derived from the source files. In an installed package it is derived from the bundles, whose names contain digests, because `import.meta.url`
 * names no file there.
 * @param sources the folders that count besides those of the conversions
 */
export function digestOfCode(...sources: string[]): Digest {
  const here = fileURLToPath(import.meta.url)
  const root = join(here, '../../../../..')
  // Loading the code for glob patterns would take longer than all of this.
  const list = (folder: string, recursive: boolean): string[] =>
    existsSync(join(root, folder))
      ? readdirSync(join(root, folder), { recursive }).map((name) => `${folder}/${name}`)
      : []
  // Node's compile cache is beside the bundles, and changes with use.
  const bundles = list('program', false).filter((path) => path.endsWith('.mjs'))
  const code = [...bundles, ...[...CODE_FOLDERS, ...sources].flatMap((folder) => list(folder, true))]
  const times = code.sort().map((path) => [path, statSync(join(root, path)).mtimeMs])
  return digestOf(utf8(JSON.stringify([root, times])))
}

/** Removes the least recently used cache entries beyond the limit. */
async function evict(): Promise<void> {
  const entries = (await readdir(toolchainCachePath()))
    .filter((name) => name.startsWith(PREFIX) && !name.includes('.'))
    .map((name) => join(toolchainCachePath(), name))
    .sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs)
  for (const path of entries.slice(MAX_ENTRIES)) await rm(path, { recursive: true, force: true })
}
