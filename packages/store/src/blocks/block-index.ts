export interface IndexEntry {
  /** Length of the block's content. */
  readonly length: number
  pins: number
  /** Whether the file matches its digest. Undefined until the first check after startup. */
  verified?: Promise<boolean>
}

/** The blocks of a store by file name, with the unpinned ones in least-recently-used order. */
export class BlockIndex {
  readonly #entries = new Map<string, IndexEntry>()
  /** The blocks that may be evicted, least recently used first. */
  readonly #unpinned = new Map<string, IndexEntry>()
  readonly #diskBytes: (length: number) => number
  #unpinnedBytes = 0

  constructor(diskBytes: (length: number) => number) {
    this.#diskBytes = diskBytes
  }

  /** The disk space that evicting every unpinned block would free. */
  get unpinnedBytes(): number {
    return this.#unpinnedBytes
  }

  get(name: string): IndexEntry | undefined {
    return this.#entries.get(name)
  }

  /** Names of the unpinned blocks, least recently used first. */
  unpinned(): MapIterator<string> {
    return this.#unpinned.keys()
  }

  add(name: string, entry: IndexEntry): void {
    this.#entries.set(name, entry)
    this.touch(name)
  }

  delete(name: string): void {
    this.#unlist(name)
    this.#entries.delete(name)
  }

  touch(name: string): void {
    this.#unlist(name)
    const entry = this.#entries.get(name)
    if (entry === undefined || entry.pins > 0) return
    this.#unpinned.set(name, entry)
    this.#unpinnedBytes += this.#diskBytes(entry.length)
  }

  /** Protects a block from eviction until the returned function is called. */
  pin(name: string): () => void {
    const entry = this.#entries.get(name)
    if (entry === undefined) return () => {}
    entry.pins++
    this.#unlist(name)
    let released = false
    return () => {
      if (released) return
      released = true
      entry.pins--
      this.touch(name)
    }
  }

  #unlist(name: string): void {
    const entry = this.#unpinned.get(name)
    if (entry === undefined) return
    this.#unpinned.delete(name)
    this.#unpinnedBytes -= this.#diskBytes(entry.length)
  }
}
