import { bytesEqual } from '@askee/core'

/** Bounds the memory per partner. Each restore or lost response leaves one unused token behind. */
const MAX_UNUSED_TOKENS = 16

/**
 * Detects two running copies of a partner in one conversation. Each session opens with a token that the previous session
 * issued, so the sessions form a chain. A restored partner branches off that chain, and the old branch never continues.
 * Only a second copy continues a branch after another has taken its place.
 */
export class CloneDetector {
  #latest: Uint8Array | undefined
  #unused: { readonly token: Uint8Array; readonly parent: Uint8Array }[] = []

  /**
   * Records a session's opening, and returns whether it continues an abandoned branch.
   * @param issued the token with which the partner will open its next session
   */
  record(presented: Uint8Array, issued: Uint8Array): boolean {
    const used = this.#unused.find(({ token }) => bytesEqual(token, presented))
    const isClone = used !== undefined && !bytesEqual(used.parent, this.#latest as Uint8Array)
    this.#latest = Uint8Array.from(presented)
    const others = this.#unused.filter((one) => one !== used)
    this.#unused = [...others, { token: issued, parent: this.#latest }].slice(-MAX_UNUSED_TOKENS)
    return isClone
  }
}
