import { readFileSync } from 'node:fs'
import { createLazyBinding, loadLibrary } from '../system/library.ts'

const MADV_DONTNEED = 4
/** A private, read-only mapping of a file in `smaps`, with the sizes of its modified pages in memory and in swap. */
const CODE_MAPPING = /^(\w+)-(\w+) r-[x-]p \S+ \S+ \S+ +\/[\s\S]*?^Anonymous: +(\d+)[\s\S]*?^Swap: +(\d+)/gm

const libc = createLazyBinding(() => {
  const library = loadLibrary('libc.so.6')
  return {
    trim: library.func('int malloc_trim(size_t)'),
    advise: library.func('int madvise(size_t, size_t, int)'),
  }
})

/**
 * Returns glibc's free memory to the system, and unmaps this process's code and constants until they are needed again. Most
 * served only the start. They stay in the page cache, but the kernel evicts unmapped pages first. Other systems trim idle processes themselves.
 */
export function releaseIdleMemory(): void {
  const functions = process.platform === 'linux' ? libc() : null
  if (functions === null) return
  functions.trim(0)
  for (const [, from, to, modified, swapped] of readFileSync('/proc/self/smaps', 'latin1').matchAll(
    CODE_MAPPING,
  )) {
    const [start, end] = [BigInt(`0x${from}`), BigInt(`0x${to}`)]
    // Modified pages, such as relocations, would be lost.
    if (modified === '0' && swapped === '0') functions.advise(start, end - start, MADV_DONTNEED)
  }
}
