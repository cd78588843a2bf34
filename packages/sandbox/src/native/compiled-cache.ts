import { createHash, createHmac } from 'node:crypto'
import { mkdir, open, readdir, rm, stat, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { bytesEqual, type Clock, type Digest, digestOf, digestToBytes, utf8 } from '@askee/core'

export interface CompiledModuleCacheInit {
  /** The cache directory, created with mode 0700 if missing. Only the warden reads and writes modules in it. */
  readonly directory: string
  /** 32-byte secret key. It encrypts and authenticates every file, and keeps file names from revealing the module. */
  readonly key: Uint8Array
  /** Maximum total size of the cache. Default: 512 MiB. */
  readonly maxBytes?: number
}

const PAGE_BYTES = 4096
/** Maximum size of a cache file: the warden's limit of 8 MiB of code, plus one page for the header. */
export const MAX_CACHE_FILE_BYTES = 8 * 1024 * 1024 + PAGE_BYTES
const DEFAULT_MAX_BYTES = 512 * 1024 * 1024
/** Number of tasks between checks of the cache's size. In between, the cache can exceed its limit by 16 files of 8 MiB. */
const PRUNE_EVERY = 16
/** Matches the temporary file `HEX.PID.draft`, and captures the pid of the warden that writes the file. */
const DRAFT = /\.(\d+)\.draft$/
/** Magic bytes of the current cache format. */
const MAGIC = utf8('ASKEECM2')
/** Age in milliseconds at which a temporary file counts as abandoned, even if the pid in its name is still in use. */
const DRAFT_AGE = 3_600_000

/** Limits the size of the directory of compiled modules by evicting the least recently used modules. */
export class CompiledModuleCache {
  readonly #clock: Clock
  readonly #init: CompiledModuleCacheInit
  #tasks = 0
  #work: Promise<void> = Promise.resolve()

  constructor(clock: Clock, init: CompiledModuleCacheInit) {
    this.#clock = clock
    this.#init = init
  }

  async open(): Promise<void> {
    const { directory } = this.#init
    await mkdir(directory, { recursive: true, mode: 0o700 })
    for (const name of await readdir(directory)) {
      const path = join(directory, name)
      if (name.endsWith('.compiled') && !(await isSealed(path))) await rm(path, { force: true })
    }
    await this.prune()
  }

  /** Marks the cached code of `module` as recently used. `hello` is the runner's HELLO text, which identifies the engine. */
  used(hello: string, module: Uint8Array): void {
    this.#tasks += 1
    const isTimeToPrune = this.#tasks % PRUNE_EVERY === 0
    const path = join(this.#init.directory, this.#nameOf(hello, digestOf(module)))
    const now = this.#clock.now() / 1000
    // The file may not exist yet, or another agent may have pruned it. Both are harmless.
    this.#work = this.#work.then(() => utimes(path, now, now)).catch(() => undefined)
    if (isTimeToPrune) this.#work = this.#work.then(() => this.prune()).catch(() => undefined)
  }

  /** Deletes the compiled code of `module`, including any temporary file left by a killed warden. */
  async forget(hello: string, module: Digest): Promise<void> {
    const { directory } = this.#init
    const name = this.#nameOf(hello, module)
    await this.#work
    const draft = name.replace(/compiled$/, '')
    for (const found of await readdir(directory).catch(() => [])) {
      const isDraft = found.startsWith(draft) && DRAFT.test(found)
      if (found === name || isDraft) await rm(join(directory, found), { force: true })
    }
  }

  /** Disk space used by `module`, rounded up to whole pages; 0 if it is not cached. The file is not read. */
  async bytesOf(hello: string, module: Digest): Promise<number> {
    const found = await stat(join(this.#init.directory, this.#nameOf(hello, module))).catch(() => null)
    return found === null ? 0 : Math.ceil(found.size / PAGE_BYTES) * PAGE_BYTES
  }

  /** Evicts the least recently used files until the cache fits, and deletes files left by killed wardens. */
  async prune(): Promise<void> {
    const { directory, maxBytes = DEFAULT_MAX_BYTES } = this.#init
    const files: { path: string; bytes: number; usedAt: number }[] = []
    for (const name of await readdir(directory)) {
      const path = join(directory, name)
      const found = await stat(path).catch(() => null)
      if (found === null) continue
      const isOld = this.#clock.now() - found.mtimeMs > DRAFT_AGE
      const writer = DRAFT.exec(name)?.[1]
      if (name.endsWith('.compiled')) files.push({ path, bytes: found.size, usedAt: found.mtimeMs })
      else if (writer !== undefined && (isOld || !exists(Number(writer)))) await rm(path, { force: true })
    }
    files.sort((a, b) => b.usedAt - a.usedAt)
    let total = 0
    for (const { path, bytes } of files) {
      total += bytes
      if (total > maxBytes) await rm(path, { force: true })
    }
  }

  /** File name of a compiled module, as specified in PROTOCOL.md. */
  #nameOf(hello: string, module: Digest): string {
    const name = createHmac('sha256', this.#init.key).update('askee/compiled/2/name')
    return `${name.update(compiledModuleId(hello, module)).digest('hex')}.compiled`
  }

  /** Resolves when pending writes have finished. */
  async close(): Promise<void> {
    await this.#work
  }
}

function exists(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    // EPERM means that the process exists but belongs to another user.
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

async function isSealed(path: string): Promise<boolean> {
  const file = await open(path, 'r')
  try {
    const start = Buffer.alloc(MAGIC.byteLength)
    await file.read(start, 0, start.byteLength, 0)
    return bytesEqual(start, MAGIC)
  } finally {
    await file.close()
  }
}

/** Returns a 32-byte identifier of the module and of the engine (`hello`) that compiled it. */
export function compiledModuleId(hello: string, module: Digest): Buffer {
  const payload = Buffer.concat([Uint8Array.of(1, 0), utf8(hello)])
  const length = Buffer.alloc(4)
  length.writeUInt32LE(payload.byteLength)
  const identity = createHash('sha256')
    .update('askee/compiled/1')
    .update(length)
    .update(payload)
    .update(digestToBytes(module))
  return identity.digest()
}
