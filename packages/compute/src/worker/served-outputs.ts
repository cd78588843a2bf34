import type { Digest, NodeId } from '@askee/core'

/** An index of the outputs that each requester may fetch, with the consents they are stored under. */
export class ServedOutputIndex {
  readonly #held = new Map<string, string[]>()

  add(requester: NodeId, output: Digest, consent: string): void {
    const key = keyOf(requester, output)
    const held = this.#held.get(key)
    if (held === undefined) this.#held.set(key, [consent])
    else held.push(consent)
  }

  /** Removes one reference to the output. */
  remove(requester: NodeId, output: Digest, consent: string): void {
    const key = keyOf(requester, output)
    const held = this.#held.get(key) ?? []
    const at = held.indexOf(consent)
    if (at >= 0) held.splice(at, 1)
    if (held.length === 0) this.#held.delete(key)
  }

  /** One of the consents under which the output is stored for the requester. */
  consentOf(requester: NodeId, output: Digest): string | undefined {
    return this.#held.get(keyOf(requester, output))?.[0]
  }

  clear(): void {
    this.#held.clear()
  }
}

function keyOf(requester: NodeId, output: Digest): string {
  return `${requester}/${output}`
}
