/** Derives the module of the default Python runtime from the one in its wheel: docs/internals/execution.md. */
import { createHash } from 'node:crypto'
import { copyFile, link, readFile, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { assertDiskSpace, digestOf } from '@askee/core'
import { ensureCachedFolder } from '@askee/toolchain/cache'
import type { DownloadListener, PinnedWheel } from '@askee/toolchain/wheel'

/** NumPy follows this function. It has static functions with the same names as CPython's, such as `long_add`. */
const LAST_OF_CPYTHON = 'PyInit__symtable'

interface RuntimeEdit {
  /** Everything that determines the edit's effect. It must change whenever `apply` gives other bytes. */
  readonly identity: string
  /** Must keep the name section, through which later steps find functions. */
  readonly apply: (module: Uint8Array) => Uint8Array | Promise<Uint8Array>
}

/** Returns the edits, in the order in which they are applied. */
async function listEdits(): Promise<RuntimeEdit[]> {
  const { readPythonIntegers, readPythonKernels } = await import('@askee/toolchain/python-kernels')
  const [kernels, integers] = await Promise.all([readPythonKernels(), readPythonIntegers()])
  return [
    {
      identity: `kernels ${digestOf(kernels)}`,
      apply: async (module) => (await import('@askee/wasm')).withReplacedFunctions(module, kernels),
    },
    {
      identity: 'deep recursion 1',
      apply: async (module) => (await import('@askee/wasm')).withDeepRecursion(module),
    },
    {
      identity: `integers ${digestOf(integers)}`,
      apply: async (module) =>
        (await import('@askee/wasm')).withLinkedObjects(module, [integers], { preferAfter: LAST_OF_CPYTHON }),
    },
  ]
}

/**
 * Returns the path of the edited module, which is cached under a digest of the wheel and the edits.
 * @param archive the standard library. It is put beside the module, so that `--runtime` accepts that path too
 */
export async function deriveRuntime(
  wheel: PinnedWheel,
  module: string,
  archive: string,
  { note, signal }: DownloadListener,
): Promise<string> {
  const edits = await listEdits()
  const key = JSON.stringify([wheel.sha256, basename(module), edits.map(({ identity }) => identity)])
  const fill = async (folder: string): Promise<void> => {
    let bytes: Uint8Array = await readFile(module)
    for (const { apply } of edits) bytes = await apply(bytes)
    assertDiskSpace(folder, bytes.byteLength)
    await writeFile(join(folder, basename(module)), bytes)
    const beside = join(folder, basename(archive))
    await link(archive, beside).catch(() => copyFile(archive, beside))
  }
  const name = `python-runtime-${createHash('sha256').update(key).digest('hex').slice(0, 16)}`
  return join(await ensureCachedFolder(name, fill, note, signal), basename(module))
}
