import { readFile } from 'node:fs/promises'

/** The SIMD kernels as a module, checked in because Python's users have no compiler. Its exports have OpenBLAS's names. */
export const PYTHON_KERNELS: URL = new URL('../compiled/kernels.wasm', import.meta.url)
/** The object of `runtime/python/integers.c`, checked in for the same reason. */
export const PYTHON_INTEGERS: URL = new URL('../compiled/integers.o', import.meta.url)

export function readPythonKernels(): Promise<Uint8Array> {
  return readFile(PYTHON_KERNELS)
}

export function readPythonIntegers(): Promise<Uint8Array> {
  return readFile(PYTHON_INTEGERS)
}
