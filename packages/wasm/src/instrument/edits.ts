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
  /** Charges fuel for a length operand in the `LENGTH_OPERAND_UNIT` `a`. `b` is the innermost enclosing loop, or −1. */
  length: 5,
  /** Replaces a `return` with a branch of depth `a` to the function's end, where its stack frame is released. */
  return: 6,
  /** After loop `b`, copies the fuel counter from its local to the global, unless the enclosing loop `c` uses the local too. */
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

/** The position of each field within an edit, and the number of fields. */
const [AT, KIND, A, B, C, FIELDS] = [0, 1, 2, 3, 4, 5]

/**
 * The edits of one function body, in the order of their offsets. They are stored in one typed array, because a module can have
 * millions of edits. Fuel charges and NaN edits are added first and adjusted once the instructions after them have been read.
 */
export class EditList {
  #fields = new Int32Array(1024 * FIELDS)
  #moves = new Int32Array(0)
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
    const base = this.length * FIELDS
    if (base === this.#fields.length) this.#fields = doubled(this.#fields)
    const fields = this.#fields
    fields[base + AT] = at
    fields[base + KIND] = kind
    fields[base + A] = a
    fields[base + B] = b
    fields[base + C] = c
    return this.length++
  }

  at(index: number): number {
    return this.#fields[index * FIELDS + AT]!
  }

  kind(index: number): number {
    return this.#fields[index * FIELDS + KIND]!
  }

  a(index: number): number {
    return this.#fields[index * FIELDS + A]!
  }

  b(index: number): number {
    return this.#fields[index * FIELDS + B]!
  }

  /** For a `charge`, operand `c` is the index of an earlier `charge` that always runs before it. */
  c(index: number): number {
    return this.#fields[index * FIELDS + C]!
  }

  addCost(index: number, cost: number): void {
    this.#fields[index * FIELDS + A]! += cost
  }

  /** Sets operand `b` to 1, which enables an `exchangeArms` edit and disables a `canonical` edit. */
  setFlag(index: number): void {
    this.#fields[index * FIELDS + B] = 1
  }

  /**
   * Merges small fuel charges into an earlier charge in the same loop, if that earlier charge always runs first. At most `limit`
   * units are moved into any one charge. A short loop is then charged once per iteration instead of at every `if`.
   */
  chargeInAdvance(limit: number): void {
    // For each edit: the units that it has taken, and 1 + the edit that it was moved to.
    if (this.#moves.length < 2 * this.length) this.#moves = new Int32Array(this.#fields.length)
    const moves = this.#moves.fill(0, 0, 2 * this.length)
    for (let index = 1; index < this.length; index++) {
      if (this.kind(index) !== EDIT_KIND.charge) continue
      const cost = this.a(index)
      const earlier = this.c(index)
      const root = (moves[2 * earlier + 1] || earlier + 1) - 1
      const sum = moves[2 * root]! + cost
      if (sum > limit) continue
      moves[2 * root] = sum
      moves[2 * index + 1] = root + 1
      this.addCost(root, cost)
      this.addCost(index, -cost)
    }
  }
}

/** Copies an array into one of twice the length. */
export function doubled(array: Int32Array): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(array.length * 2)
  larger.set(array)
  return larger
}
