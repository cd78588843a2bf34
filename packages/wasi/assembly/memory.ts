/**
 * Program and adapter share one memory. The program has what lies below `base` and believes that it is all; the adapter has
 * the pages above. When the program's memory grows, the adapter's moves up. Places in it are therefore kept as distances
 * from `base`, and 0 is none.
 */
const PAGE: u32 = 65_536
/** Bytes at the beginning for the lists of free blocks, one for each power of two. */
const FREE_LISTS: u32 = 32 * 4

export let base: u32 = 0
let pages: u32 = 0
let used: u32 = 0

/** The memory that the module declares. The linker replaces it; `let` keeps the compiler from folding it. */
// biome-ignore lint/style/useConst: see above
export let max_pages: u32 = 0

/**
 * Returns -1 for memory that was refused beyond the declared maximum. Below it the node has a lower limit than its campaign: the task then
 * traps with integer-overflow, so that the failed allocation cannot become a result.
 */
function refused(more: u32): i32 {
  return <u64>memory.size() + <u64>more > <u64>max_pages ? -1 : i32.div_s(i32.MIN_VALUE, -1)
}

/** Takes the first pages. Called once, before anything else in here. */
export function openMemory(): void {
  base = memory.size() * PAGE
  used = FREE_LISTS + 8
  if (!reserve(0)) unreachable()
}

function reserve(bytes: u32): bool {
  const needed = <u64>used + bytes
  const have = <u64>pages * PAGE
  if (needed < have) return true
  const more = <u32>((needed - have) / PAGE + 1)
  if (memory.grow(more) < 0) return refused(more) >= 0
  pages += more
  return true
}

/** A new place of `bytes` bytes, all zero, for good; 0 when the task's memory is used up. */
export function take(bytes: u32): u32 {
  const size = (bytes + 7) & ~7
  if (size < bytes || !reserve(size)) return 0
  const place = used
  used += size
  return place
}

/** A place of 2^`power` bytes that `giveBack` takes; what is in it is not zero. 0 when memory is used up. */
export function takeBlock(power: u32): u32 {
  const list = base + power * 4
  const first = load<u32>(list)
  if (first == 0) return take(1 << power)
  store<u32>(list, load<u32>(base + first))
  return first
}

export function giveBack(place: u32, power: u32): void {
  const list = base + power * 4
  store<u32>(base + place, load<u32>(list))
  store<u32>(list, place)
}

/** What the program has instead of memory.size: its own pages. */
export function memory_size(): i32 {
  return memory.size() - pages
}

/** What the program has instead of memory.grow. */
export function memory_grow(more: i32): i32 {
  const before = memory.size() - pages
  if (memory.grow(more) < 0) return refused(more)
  if (pages == 0 || more == 0) return before
  const bytes = pages * PAGE
  const distance = <u32>more * PAGE
  memory.copy(base + distance, base, bytes)
  memory.fill(base, 0, min(distance, bytes))
  base += distance
  return before
}

/** Pages of the stack of a program that had less (src/adapter.ts). */
const STACK_PAGES: i32 = 128
let hasGrown: bool = false

/** The same for a program whose stack lies above its first memory: until it takes more, it must not find that there. */
export function memory_size_below_stack(): i32 {
  return memory_size() - (hasGrown ? 0 : STACK_PAGES)
}

export function memory_grow_above_stack(more: i32): i32 {
  if (more == 0) return memory_size_below_stack()
  const before = memory_grow(more)
  if (before >= 0) hasGrown = true
  return before
}
