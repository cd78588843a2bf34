/** Finds the libraries of a link. A task cannot load any, so a "shared" library is a static one under that name. */
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { buildCblasKernels } from './blas.ts'
import type { ToolchainOutput } from './output.ts'
import { ensureLibrary, libraryPrefix } from './recipe.ts'
import { RECIPES } from './recipes.ts'
import { runSetupCommand, type ZigInstallation } from './zig.ts'

/** The folders of this machine's own libraries, which makefiles often name. */
const HOST_LIBRARIES = /^(?:\/usr)?\/lib(?:64|\/[\w-]+-linux-gnu)?\/?$/

/** Archives the object files among the linker's inputs, and the members of archives among them. */
export async function writeSharedLibrary(
  zig: ZigInstallation,
  inputs: readonly string[],
  output: string,
): Promise<void> {
  const files = inputs.filter((input) => !input.startsWith('-') && existsSync(input))
  await rm(output, { force: true })
  await runSetupCommand(zig.command, ['ar', 'qcsL', output, ...files], '.')
}

/**
 * Replaces each `-lNAME` by a path: of the library in a `-L` folder, or else of the one that a recipe builds. The flags that a
 * recipe's library needs are appended, also if a build system names it by its path.
 */
export async function resolveLibraries(
  inputs: readonly string[],
  zig: ZigInstallation,
  report: ToolchainOutput,
): Promise<string[]> {
  const pending = inputs.filter((input) => !(input.startsWith('-L') && HOST_LIBRARIES.test(input.slice(2))))
  const folders = pending.filter((input) => input.startsWith('-L')).map((input) => input.slice(2))
  const resolved: string[] = []
  for (const input of pending) {
    const isFlag = input.startsWith('-l')
    const name = isFlag ? input.slice(2) : (/[\\/]lib([^\\/]+)\.a$/.exec(input)?.[1] ?? '')
    const paths = ['a', 'so'].flatMap((type) => folders.map((folder) => join(folder, `lib${name}.${type}`)))
    let path = isFlag ? paths.find(existsSync) : input
    const recipe = RECIPES.find(({ libraries }) => Object.hasOwn(libraries, name))
    if (recipe !== undefined) {
      path ??= join(await ensureLibrary(recipe, zig, report), 'lib', `lib${name}.a`)
      if (resolve(dirname(path), '..') === libraryPrefix(recipe)) {
        pending.push(...(recipe.libraries[name] ?? []).filter((flag) => !pending.includes(flag)))
        // The first archive that defines a symbol provides it.
        if (name === 'gslcblas') resolved.push(await buildCblasKernels(zig))
      }
    }
    resolved.push(path ?? input)
  }
  return resolved
}
