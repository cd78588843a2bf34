import { AskeeError, type BlockStore, concat, type Digest, SerialQueue, toHex } from '@askee/core'
import { BlockIndex } from '@askee/store'

/** Several times faster than the synchronous hash. */
async function hashBlock(bytes: Uint8Array): Promise<Digest> {
  return toHex(new Uint8Array(await crypto.subtle.digest('SHA-256', bytes as BufferSource))) as Digest
}

/** Stores each block as a file of the origin private file system. A file that a closing tab left incomplete fails verification. */
export async function openBrowserBlockStore(
  folder: FileSystemDirectoryHandle,
  maxBytes: number,
): Promise<BlockStore> {
  const index = new BlockIndex((length) => length)
  const changes = new SerialQueue()
  let usedBytes = 0
  for await (const [name, handle] of folder) {
    const { size } = await (handle as FileSystemFileHandle).getFile()
    index.add(name, { length: size, pins: 0 })
    usedBytes += size
  }

  async function read(digest: Digest, start?: number, end?: number): Promise<Uint8Array | undefined> {
    try {
      const file = await (await folder.getFileHandle(digest)).getFile()
      return new Uint8Array(await file.slice(start, end).arrayBuffer())
    } catch {
      // The block was evicted meanwhile, by this store or by the browser.
      return undefined
    }
  }

  async function drop(name: string): Promise<void> {
    usedBytes -= index.get(name)?.length ?? 0
    index.delete(name)
    await folder.removeEntry(name).catch((error: Error) => {
      if (error.name !== 'NotFoundError') throw error
    })
  }

  async function get(digest: Digest): Promise<Uint8Array | undefined> {
    const entry = index.get(digest)
    if (entry === undefined) return undefined
    index.touch(digest)
    const bytes = await read(digest)
    if (bytes !== undefined && (await hashBlock(bytes)) === digest) return bytes
    await changes.run(async () => index.get(digest) === entry && drop(digest))
    return undefined
  }

  async function isIntact(digest: Digest): Promise<boolean> {
    const entry = index.get(digest)
    if (entry === undefined) return false
    entry.verified ??= get(digest).then(Boolean)
    return entry.verified
  }

  async function write(digest: Digest, bytes: Uint8Array): Promise<void> {
    if (index.get(digest) !== undefined) return index.touch(digest)
    const full = (): Error =>
      new AskeeError('blocks/full', `${bytes.length} bytes do not fit in this browser's storage`)
    while (usedBytes + bytes.length > maxBytes) {
      if (usedBytes - index.unpinnedBytes + bytes.length > maxBytes) throw full()
      await drop(index.unpinned().next().value as string)
    }
    try {
      const file = await (await folder.getFileHandle(digest, { create: true })).createSyncAccessHandle()
      try {
        if (file.write(bytes) !== bytes.length) throw full()
      } finally {
        file.close()
      }
    } catch (error) {
      await drop(digest)
      throw (error as Error).name === 'QuotaExceededError' ? full() : error
    }
    index.add(digest, { length: bytes.length, pins: 0, verified: Promise.resolve(true) })
    usedBytes += bytes.length
  }

  async function put(bytes: Uint8Array, known?: Digest): Promise<Digest> {
    const digest = known ?? (await hashBlock(bytes))
    // This removes a damaged copy.
    await isIntact(digest)
    await changes.run(() => write(digest, bytes))
    return digest
  }

  return {
    has: isIntact,
    get,
    put,
    sizeOf: async (digest) => index.get(digest)?.length,
    readRange: async (digest, offset, length) =>
      (await isIntact(digest)) ? read(digest, offset, offset + length) : undefined,
    async receive(digest, length, pieces) {
      const bytes = concat(...(await Array.fromAsync(pieces)))
      if (bytes.length !== length || (await hashBlock(bytes)) !== digest)
        throw new AskeeError('blocks/other-bytes', `expected block ${digest} of ${length} bytes`)
      await put(bytes, digest)
    },
    remove: (digest) =>
      changes.run(async () => {
        const entry = index.get(digest)
        if (entry === undefined) return 'absent'
        if (entry.pins > 0) return 'pinned'
        await drop(digest)
        return 'removed'
      }),
    removeAllBut: (kept) =>
      changes.run(async () => {
        const names = new Set<string>(kept())
        const rest = [...index.unpinned()].filter((name) => !names.has(name))
        await Promise.all(rest.map(drop))
        return rest.length
      }),
    pin: (digest) => index.pin(digest),
    size: () => usedBytes,
    diskBytes: (bytes) => bytes,
  }
}
