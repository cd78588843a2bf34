import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { releaseIdleMemory } from '../../src/profile/linux/release-memory.ts'
import { loadLibrary } from '../../src/profile/system/library.ts'

const BLOCK_BYTES = 2 ** 16

function residentMiB(kind: 'Anon' | 'File'): number {
  return (
    Number(new RegExp(`Rss${kind}:\\s+(\\d+)`).exec(readFileSync('/proc/self/status', 'utf8'))?.[1]) / 1024
  )
}

it.runIf(process.platform === 'linux')('returns freed memory to the system, and leaves code mapped', () => {
  const libc = loadLibrary('libc.so.6')
  const malloc = libc.func('void *malloc(size_t)')
  const memset = libc.func('void *memset(void *, int, size_t)')
  const free = libc.func('void free(void *)')
  const blocks = Array.from({ length: 1024 }, () => memset(malloc(BLOCK_BYTES), 1, BLOCK_BYTES))
  // The remaining blocks prevent glibc from shrinking its heap.
  for (const block of blocks.filter((_, index) => index % 32 !== 31)) free(block)
  const [data, code] = [residentMiB('Anon'), residentMiB('File')]

  releaseIdleMemory()

  expect(data - residentMiB('Anon')).toBeGreaterThan(40)
  expect(residentMiB('File')).toBeGreaterThan(0.8 * code)
})
