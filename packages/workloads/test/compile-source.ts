import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { compileTask } from '../scripts/compile.ts'

const ASSEMBLY = fileURLToPath(new URL('../assembly', import.meta.url))
/**
 * A scratch folder inside the package. The system's temporary folder will not do: a task's imports must be relative paths, and
 * on Windows that folder may be on another drive.
 */
const SCRATCH = fileURLToPath(new URL('../dist', import.meta.url))
/** Matches a task's relative imports of the kit and libraries. */
const IMPORT = /'\.\/(kit|lib\/\w+)'/g

/** Compiles the source text of a task that imports './kit' and './lib/…', the way the build does. */
export async function compileSource(source: string): Promise<Uint8Array> {
  await mkdir(SCRATCH, { recursive: true })
  const folder = await mkdtemp(join(SCRATCH, 'task-'))
  try {
    const [from, to] = [join(folder, 'task.ts'), join(folder, 'task.wasm')]
    await writeFile(
      from,
      source.replace(IMPORT, (_, name) =>
        JSON.stringify(relative(folder, join(ASSEMBLY, name)).replaceAll(sep, '/')),
      ),
    )
    await compileTask(from, to)
    return new Uint8Array(await readFile(to))
  } finally {
    await rm(folder, { recursive: true })
  }
}
