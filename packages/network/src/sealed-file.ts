import { mkdir, open, readdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { errorText, type Logger, type Random, renameWithRetry, toHex } from '@askee/core'

/** Encrypts and authenticates the mesh's files, which reveal this node's peers and ports. */
export interface MeshStorageCipher {
  /** Encrypts a file's content. @param name the file name, which is authenticated so that files cannot be swapped */
  seal(name: string, plain: Uint8Array): Uint8Array
  /** Decrypts a file's content. Throws if it was modified, or was encrypted with another key or name. */
  open(name: string, sealed: Uint8Array): Uint8Array
}

/** Location and encryption of the mesh's persistent state: the peer store, this node's DHT records and its listen ports. */
export interface MeshStorage {
  /** A directory used only by the mesh. It is created with mode 0700. */
  readonly directory: string
  readonly sealing: MeshStorageCipher
}

/** Upper bound on the bytes that encryption adds to a file: nonces and tags. */
const SEALING_BYTES = 1024
const TEMPORARY_FILE = /\.sealed\.[0-9a-f]{12}$/

/** Removes temporary files left by a crash. */
export async function removeStaleFiles({ directory }: MeshStorage): Promise<void> {
  for (const name of await readdir(directory).catch(() => [])) {
    if (TEMPORARY_FILE.test(name)) await rm(join(directory, name), { force: true })
  }
}

/**
 * An encrypted file of mode 0600. It is replaced atomically, so a crash leaves the previous version. Unlike `replaceFile` of the
 * keys package, a write does not sync the directory, so the previous version may also return after a power loss.
 */
export class SealedFile {
  readonly #storage: MeshStorage
  readonly #name: string
  readonly #path: string
  readonly #random: Random
  readonly #logger: Logger

  /** @param name the file name, which ends in `.sealed` */
  constructor(storage: MeshStorage, name: string, random: Random, logger: Logger) {
    this.#storage = storage
    this.#name = name
    this.#path = join(storage.directory, name)
    this.#random = random
    this.#logger = logger
  }

  /** Reads, decrypts and parses the file. An unreadable file is renamed to `.broken` and treated as missing. */
  async read<T>(maxBytes: number, parse: (bytes: Uint8Array) => T): Promise<T | undefined> {
    try {
      const { size } = await stat(this.#path)
      if (size > maxBytes + SEALING_BYTES) throw new RangeError(`${size} bytes`)
      return parse(this.#storage.sealing.open(this.#name, new Uint8Array(await readFile(this.#path))))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
      const details = { path: this.#path, error: errorText(error) }
      this.#logger.warn(details, 'the saved state of the mesh cannot be read')
      await renameWithRetry(this.#path, `${this.#path}.broken`).catch(() => undefined)
      return undefined
    }
  }

  async write(plain: Uint8Array): Promise<void> {
    await mkdir(this.#storage.directory, { recursive: true, mode: 0o700 })
    const temporary = `${this.#path}.${toHex(this.#random.bytes(6))}`
    const file = await open(temporary, 'wx', 0o600)
    try {
      await file.writeFile(this.#storage.sealing.seal(this.#name, plain))
      await file.sync()
    } finally {
      await file.close()
    }
    await renameWithRetry(temporary, this.#path)
  }
}
