import { createLazyBinding, loadLibrary } from '../system/library.ts'

const mallocTrim = createLazyBinding(() => loadLibrary('libc.so.6').func('int malloc_trim(size_t)'))

/**
 * Returns this process's freed memory to the system. By itself, glibc returns only the end of its heap, so one small allocation
 * can retain all the buffers of a finished transfer. Does nothing without glibc.
 */
export function releaseIdleMemory(): void {
  if (process.platform === 'linux') mallocTrim()?.(0)
}
