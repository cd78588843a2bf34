/** The kinds of edit that the pass makes in a function body. Each kind documents its operands `a`, `b` and `c`. */
export const EDIT_KIND = {
  /** Subtracts `a` units of fuel. `b` is the innermost enclosing loop, or −1. */
  charge: 0,
  /** Subtracts `a` units of fuel at the header of loop `b`, and checks that fuel remains. */
  loopCharge: 1,
  /** Before loop `b`, copies the fuel counter into a local, provided that the loop makes no calls. */
  beforeLoop: 2,
  /**
   * Canonicalizes a NaN of the float type `a` (a `NAN_*` constant). The edit is skipped if `b` is 1, which means that the program
   * never observes the NaN's bits.
   */
  canonical: 3,
  /** Replaces the next `a` bytes with a call of function `b`. */
  call: 4,
  /**
   * Charges fuel in proportion to an instruction's length operand. `a` is the operand's `LENGTH_OPERAND_UNIT`. `b` is the innermost
   * enclosing loop, or −1.
   */
  length: 5,
  /** Replaces a `return` with a branch of depth `a` to the function's end, where its stack frame is released. */
  return: 6,
  /**
   * After loop `b`, copies the fuel counter from its local back to the global, unless the enclosing loop `c` also uses the
   * local.
   */
  afterLoop: 7,
  /** Copies the fuel counter from its local back to the global, before a branch from loop `b` to a target in loop `c`. */
  leave: 8,
  /** Like `leave`, for a `br_if` to label `a`: fuel is written back only if the branch is taken. */
  leaveIf: 9,
  /**
   * Negates the condition of an `if` and turns its body into the `else` arm. `a` is the length of the `if` instruction in bytes.
   * The edit is applied only if `b` is 1, which means that the body branches back to the start of a loop.
   */
  exchangeArms: 10,
  /** Replaces the next `a` bytes with opcode `b` (memory.size or memory.grow) and a one-byte memory index. */
  memoryIndex: 11,
} as const

/** What the length operand of an instruction counts: bytes of memory, table elements or pages. Each has its own fuel cost. */
export const LENGTH_OPERAND_UNIT = { memoryBytes: 0, elements: 1, pages: 2 } as const

/**
 * The edits of one function body, in the order of their offsets. They are stored in parallel arrays, because a module can have
 * millions of edits. Fuel charges and NaN edits are added first and adjusted once the instructions after them have been read.
 */
export class EditList {
  #at = new Int32Array(1024)
  #kind = new Uint8Array(1024)
  #a = new Int32Array(1024)
  #b = new Int32Array(1024)
  /** Operand `c` of each edit. For a `charge`, it is the index of an earlier `charge` that always runs before it. */
  #c = new Int32Array(1024)
  length = 0
  /** For each loop, the index of its enclosing loop, or −1. */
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

  /**
   * Enables the `exchangeArms` edit at `index`. Call it for an `if` that has no `else` and whose body branches back to a loop.
   */
  exchangeArms(index: number): void {
    this.#b[index] = 1
  }

  /** Disables the NaN canonicalization at `index`. Call it if the program never observes the bits of that value. */
  dismissCanonical(index: number): void {
    this.#b[index] = 1
  }

  /**
   * Merges small fuel charges into an earlier charge in the same loop, if that earlier charge always runs first. At most `most`
   * units are moved into any one charge. A short loop is then charged once per iteration instead of at every `if`.
   */
  chargeInAdvance(most: number): void {
    const taken = new Map<number, number>()
    const home = new Map<number, number>()
    for (let index = 1; index < this.length; index++) {
      const cost = this.#a[index] as number
      if (this.#kind[index] !== EDIT_KIND.charge) continue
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
