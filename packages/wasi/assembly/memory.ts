/**
 * The program and the adapter share one memory: the program's pages, a gap of zeros, then the adapter's pages from
 * `heapBase` on. The program sees only its own pages. When it outgrows the gap, the adapter's pages move up, so the
 * adapter refers to its data by offsets from `heapBase`. Offset 0 is the null pointer.
 */
const PAGE: u32 = 65_536
/** Size of the free list heads at the start of the adapter's heap, one for each power of two. */
const FREE_LIST_BYTES: u32 = 32 * 4
/** When the adapter's pages move, the new gap is at least their size divided by this, so total copying stays linear. */
const GAP_DIVISOR: u32 = 8
/** Memory grows by at least its size divided by this, because V8 collects garbage at every memory.grow. */
const GROWTH_DIVISOR: u32 = 16

export let heapBase: u32 = 0
let pages: u32 = 0
let gapPages: u32 = 0
let used: u32 = 0

/** The module's declared maximum memory. The linker sets it; `let` keeps the compiler from inlining the 0. */
// biome-ignore lint/style/useConst: see above
export let max_pages: u32 = 0

/**
 * Grows the memory by `more` pages, or returns false if that would exceed the declared maximum. If the node refuses a
 * size within the maximum, the task traps with integer-overflow, so that the node's lower limit cannot affect a result.
 */
function grow(more: u32): bool {
  if (memory.grow(more) >= 0) return true
  return <u64>memory.size() + <u64>more > <u64>max_pages ? false : i32.div_s(i32.MIN_VALUE, -1) >= 0
}

/** Sets up the adapter's heap. It must be called before any allocation. */
export function initMemory(): void {
  heapBase = memory.size() * PAGE
  used = FREE_LIST_BYTES
  allocateOrTrap(0)
}

/** Allocates zeroed bytes that are never freed. Returns 0 if the task's memory is exhausted. */
function allocate(bytes: u32): u32 {
  const end = <u64>used + ((<u64>bytes + 7) & ~7)
  const capacity = <u64>pages * PAGE
  if (end >= capacity) {
    const step = min(pages / GROWTH_DIVISOR, (max_pages - <u32>memory.size()) / 2)
    const more = max(<u32>((end - capacity) / PAGE + 1), step)
    if (!grow(more)) return 0
    pages += more
  }
  const offset = used
  used = <u32>end
  return offset
}

/** Like `allocate`, but traps if the task's memory is exhausted. */
export function allocateOrTrap(bytes: u32): u32 {
  const offset = allocate(bytes)
  if (offset == 0) unreachable()
  return offset
}

/** Returns log2 of the smallest block size that holds `bytes`. */
function sizeClass(bytes: u32): u32 {
  return 32 - clz(max<u32>(bytes, 8) - 1)
}

/** Returns the size of the block that is allocated for a request of `bytes`. */
export function blockSize(bytes: u32): u32 {
  return 1 << sizeClass(bytes)
}

/** Allocates a block with undefined content. Returns 0 if the task's memory is exhausted. */
export function allocateBlock(bytes: u32): u32 {
  const list = sizeClass(bytes) * 4
  const first = getField(list, 0)
  if (first == 0) return allocate(blockSize(bytes))
  setField(list, 0, getField(first, 0))
  return first
}

export function freeBlock(block: u32, bytes: u32): void {
  const list = sizeClass(bytes) * 4
  setField(block, 0, getField(list, 0))
  setField(list, 0, block)
}

/** Reads a field of a record in the adapter's memory. */
export function getField(record: u32, field: u32): u32 {
  return load<u32>(heapBase + record + field)
}

export function setField(record: u32, field: u32, value: u32): void {
  store<u32>(heapBase + record + field, value)
}

export function getField64(record: u32, field: u32): u64 {
  return load<u64>(heapBase + record + field)
}

export function setField64(record: u32, field: u32, value: u64): void {
  store<u64>(heapBase + record + field, value)
}

/** Replaces memory.size in the program. */
export function memory_size(): i32 {
  return memory.size() - pages - gapPages
}

/** Replaces memory.grow in the program. */
export function memory_grow(more: u32): i32 {
  const before = memory_size()
  if (more <= gapPages) {
    gapPages -= more
    return before
  }
  const missing = more - gapPages
  const available = max_pages - <u32>memory.size()
  if (missing > available) return -1
  gapPages = min(max(pages / GAP_DIVISOR, <u32>memory.size() / GROWTH_DIVISOR), (available - missing) / 2)
  grow(missing + gapPages)
  const bytes = pages * PAGE
  const distance = (missing + gapPages) * PAGE
  memory.copy(heapBase + distance, heapBase, bytes)
  memory.fill(heapBase, 0, min(distance, bytes))
  heapBase += distance
  return before
}

/** Size of the stack that src/adapter.ts gives to a program whose own stack is smaller. */
const STACK_PAGES: i32 = 128
let hasGrown: bool = false

/** Replaces memory.size in a program whose stack was moved. It hides the stack, so that malloc does not use it. */
export function memory_size_below_stack(): i32 {
  return memory_size() - (hasGrown ? 0 : STACK_PAGES)
}

export function memory_grow_above_stack(more: i32): i32 {
  if (more == 0) return memory_size_below_stack()
  const before = memory_grow(more)
  if (before >= 0) hasGrown = true
  return before
}
