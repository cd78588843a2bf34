/** The kinds of edit that the pass makes in a function body. Each kind documents its operands `a`, `b` and `c`. */
export const EDIT = {
  /** Charges fuel. a: cost, b: innermost loop or −1. */
  charge: 0,
  /** Charges and checks fuel at a loop header. a: cost, b: the loop. */
  loopCharge: 1,
  /** Loads fuel into a local if the loop makes no calls. b: the loop that begins here. */
  beforeLoop: 2,
  /** Canonicalizes a NaN. a: shape (NAN_*), b: 1 if its bits are never observed. */
  canonical: 3,
  /** Redirects a call. a: bytes replaced, b: the function to call instead. */
  call: 4,
  /** Charges for the length operand on the stack. a: its unit (LENGTH), b: innermost loop or −1. */
  length: 5,
  /** Replaces a `return`. a: depth of the function's label. */
  return: 6,
  /** Marks the end of a loop. b: the loop, c: its enclosing loop. */
  afterLoop: 7,
  /** Precedes a branch that may leave the loop. b: innermost loop, c: loop of the outermost target. */
  leave: 8,
  /** Replaces a br_if without values. a: label, b and c as for `leave`. */
  leaveIf: 9,
  /** Swaps the arms of an `if`. a: bytes of the `if`, b: 1 if its only arm ends by branching back to a loop. */
  exchangeArms: 10,
  /** Re-encodes memory.size or memory.grow with a one-byte index. a: bytes replaced, b: opcode. */
  memoryIndex: 11,
} as const

/** How the operand on top of the stack is turned into fuel. */
export const LENGTH = { memoryBytes: 0, elements: 1, pages: 2 } as const

/**
 * The edits of one function body in offset order, stored in parallel arrays because a module can have millions. Costs
 * and NaN edits are updated later, once the following code is known.
 */
export class EditTape {
  #at = new Int32Array(1024)
  #kind = new Uint8Array(1024)
  #a = new Int32Array(1024)
  #b = new Int32Array(1024)
  /** For a charge: the region that always runs before it. */
  #c = new Int32Array(1024)
  length = 0
  /** For each loop the loop around it, or −1. */
  readonly loopParent: number[] = []
  /** For each loop, whether it contains a call. */
  readonly loopCalls: boolean[] = []

  reset(): void {
    this.length = 0
    this.loopParent.length = 0
    this.loopCalls.length = 0
  }

  add(at: number, kind: number, a: number, b: number, c = 0): number {
    if (this.length === this.#at.length) this.#grow()
    const index = this.length++
    this.#at[index] = at
    this.#kind[index] = kind
    this.#a[index] = a
    this.#b[index] = b
    this.#c[index] = c
    return index
  }

  at(index: number): number {
    return this.#at[index] as number
  }

  kind(index: number): number {
    return this.#kind[index] as number
  }

  a(index: number): number {
    return this.#a[index] as number
  }

  b(index: number): number {
    return this.#b[index] as number
  }

  c(index: number): number {
    return this.#c[index] as number
  }

  addCost(index: number, cost: number): void {
    this.#a[index] = (this.#a[index] as number) + cost
  }

  /** Records that the only arm of this `if` branches back to a loop. */
  exchangeArms(index: number): void {
    this.#b[index] = 1
  }

  /** Drops a NaN canonicalization whose result bits are never observed. */
  dismissCanonical(index: number): void {
    this.#b[index] = 1
  }

  /**
   * Merges the cost of small regions into the region that always precedes them in the same loop, up to `most` units. A
   * short loop is then charged once per iteration instead of at every `if`.
   */
  chargeInAdvance(most: number): void {
    const taken = new Map<number, number>()
    const home = new Map<number, number>()
    for (let index = 1; index < this.length; index++) {
      const cost = this.#a[index] as number
      if (this.#kind[index] !== EDIT.charge) continue
      const before = this.#c[index] as number
      const root = home.get(before) ?? before
      const sum = (taken.get(root) ?? 0) + cost
      if (sum > most) continue
      taken.set(root, sum)
      home.set(index, root)
      this.addCost(root, cost)
      this.#a[index] = 0
    }
  }

  #grow(): void {
    const size = this.#at.length * 2
    const larger = <T extends Int32Array | Uint8Array>(from: T, to: T): T => {
      to.set(from)
      return to
    }
    this.#at = larger(this.#at, new Int32Array(size))
    this.#kind = larger(this.#kind, new Uint8Array(size))
    this.#a = larger(this.#a, new Int32Array(size))
    this.#b = larger(this.#b, new Int32Array(size))
    this.#c = larger(this.#c, new Int32Array(size))
  }
}
