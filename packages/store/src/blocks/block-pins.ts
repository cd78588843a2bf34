import { type Digest, getOrInsert } from '@askee/core'
import type { BlockIndex } from './block-index.ts'

/** Pins that outlast the loss of their block, so that its owner can learn of the loss and store it again. */
export class BlockPins {
  readonly #index: BlockIndex
  readonly #pins = new Map<string, { readonly digest: Digest; count: number; unpin(): void }>()
  readonly #lost = new Set<Digest>()

  constructor(index: BlockIndex) {
    this.#index = index
  }

  lost(): Digest[] {
    return [...this.#lost]
  }

  add(name: string, digest: Digest): () => void {
    const pin = getOrInsert(this.#pins, name, () => ({ digest, count: 0, unpin() {} }))
    pin.count++
    this.refresh(name)
    let isReleased = false
    return () => {
      if (isReleased) return
      isReleased = true
      if (--pin.count > 0) return
      pin.unpin()
      this.#pins.delete(name)
      this.#lost.delete(digest)
    }
  }

  /** Call it when a block has entered or left the index. */
  refresh(name: string): void {
    const pin = this.#pins.get(name)
    if (pin === undefined) return
    pin.unpin()
    pin.unpin = this.#index.pin(name)
    if (this.#index.get(name) === undefined) this.#lost.add(pin.digest)
    else this.#lost.delete(pin.digest)
  }
}
