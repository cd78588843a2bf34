import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { main as compile } from 'assemblyscript/asc'

const PACKAGE = fileURLToPath(new URL('..', import.meta.url))

/**
 * Compiles one task. `--use abort=` turns failed checks into the `unreachable` instruction, so that a task imports only
 * the four functions of the `askee` module. `--runtime stub` never frees memory, which suits tasks of bounded length.
 * @param maximumPages memory limit in 64 KiB pages; without it, `--memory-mb` sets the limit at submission
 * @throws Error with the compiler's output
 */
export async function compileTask(
  sourceFile: string,
  outputFile: string,
  maximumPages?: number,
): Promise<void> {
  const { error, stderr } = await compile([
    relative(PACKAGE, sourceFile),
    ...['--outFile', relative(PACKAGE, outputFile)],
    ...['--optimizeLevel', '3'],
    ...['--runtime', 'stub'],
    ...['--enable', 'simd'],
    ...['--use', 'abort='],
    ...(maximumPages === undefined ? [] : ['--maximumMemory', String(maximumPages)]),
    ...['--baseDir', PACKAGE],
  ])
  if (error) throw new Error(`${sourceFile} does not compile:\n${stderr.toString()}`, { cause: error })
}
