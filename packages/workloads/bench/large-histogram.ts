import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { main as compile } from 'assemblyscript/asc'

const SOURCE = fileURLToPath(new URL('../assembly/word-histogram.ts', import.meta.url))
const PACKAGE = fileURLToPath(new URL('..', import.meta.url))
const LARGEST_TEXT = 'const LARGEST_TEXT = 1 << 17'
const PAGES = 1024

/** Maximum memory of the enlarged histogram module. */
export const HISTOGRAM_MEMORY_BYTES = PAGES * 65_536

/**
 * Compiles the word histogram task with its input limit raised to 32 MiB. At the normal limit of 128 KiB, the task takes under
 * a millisecond, which is too short to measure against the process start-up time.
 * @throws Error if the limit's declaration is not found in the source, or the source does not compile
 */
export async function compileLargeHistogram(): Promise<Uint8Array> {
  const source = readFileSync(SOURCE, 'utf8')
  if (!source.includes(LARGEST_TEXT)) throw new Error(`expected "${LARGEST_TEXT}" in ${SOURCE}`)
  const enlarged = source.replace(LARGEST_TEXT, 'const LARGEST_TEXT = 1 << 25')
  let module: Uint8Array | undefined
  const { error, stderr } = await compile(
    [
      'assembly/word-histogram.ts',
      ...['--outFile', 'module.wasm'],
      ...['--optimizeLevel', '3'],
      ...['--runtime', 'stub'],
      ...['--enable', 'simd'],
      ...['--use', 'abort='],
      ...['--maximumMemory', String(PAGES)],
      ...['--baseDir', PACKAGE],
    ],
    {
      readFile: (name, folder) => {
        if (name === 'assembly/word-histogram.ts') return enlarged
        try {
          return readFileSync(new URL(name, `file://${folder}/`), 'utf8')
        } catch {
          return null
        }
      },
      writeFile: (_name, contents) => {
        if (typeof contents !== 'string') module = contents
      },
    },
  )
  if (error || module === undefined) throw new Error(`${SOURCE} does not compile:\n${stderr.toString()}`)
  return module
}
