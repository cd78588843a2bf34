import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { compileTask } from '../scripts/compile.ts'

const ASSEMBLY = fileURLToPath(new URL('../assembly', import.meta.url))
/** Matches a task's relative imports of the kit and libraries. */
const IMPORT = /'\.\/(kit|lib\/\w+)'/g

/** Compiles the source text of a task that imports './kit' and './lib/…', the way the build does. */
export async function compileSource(source: string): Promise<Uint8Array> {
  const folder = await mkdtemp(join(tmpdir(), 'askee-task-'))
  try {
    const [from, to] = [join(folder, 'task.ts'), join(folder, 'task.wasm')]
    await writeFile(
      from,
      source.replace(IMPORT, (_, name) => JSON.stringify(relative(folder, join(ASSEMBLY, name)))),
    )
    await compileTask(from, to)
    return new Uint8Array(await readFile(to))
  } finally {
    await rm(folder, { recursive: true })
  }
}
