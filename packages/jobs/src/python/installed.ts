/**
 * Asks the researcher's Python which installed packages a script needs. It runs the code that chooses a function's packages,
 * which reads their files and imports none of them.
 */
import { createHash } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ensureCachedFolder } from '@askee/toolchain/cache'
import { z } from 'zod'
import { tryStat } from '../inputs/files.ts'
import { withholdFromPackages } from '../inputs/private-files.ts'
import type { MountedFile } from '../inputs/task-paths.ts'
import { COMMAND_WORDING } from '../inputs/wording.ts'
import { findNativeProgram } from '../program/native-program.ts'
import type { PythonLimits } from './limits.ts'
import { type InterpreterRuntime, listRuntimeContents } from './runtime.ts'
import { createProgramError, parseAnswer, runNatively } from './shipping.ts'

/** The folder of a task with the packages that are sent. It comes after the runtime's library on `sys.path`. */
const PACKAGES_FOLDER = '/usr/local/lib/askee-packages'

/**
 * A `named` package is sent whole, whatever its size, and an `excluded` one never. The code has a fallback for a `guarded` one.
 * In this order, optional packages do not use up the size limit.
 */
export const NEEDS = ['excluded', 'named', 'required', 'optional', 'guarded'] as const

export interface PackageImport {
  readonly name: string
  readonly need: (typeof NEEDS)[number]
}

const answerSchema = z.object({
  /** Each file's path below a folder of `sys.path`, and its local path. */
  files: z.array(z.tuple([z.string(), z.string()])),
  /** The paths of those whose package the user has named. */
  named: z.array(z.string()),
  /** The paths of the modules of editable installations that only a computed name may import. */
  guessed: z.array(z.string()),
  /** The path of each of them that gets stand-ins for imports or loses its description, and in base64 what is sent in its place. */
  rewritten: z.array(z.tuple([z.string(), z.base64()])),
  /** For each import, null or why it would fail, as the rest of a sentence that ends with the module's name. */
  problems: z.array(z.string().nullable()),
  /** The names and sizes of what is sent. */
  summary: z.string().nullable(),
  /** Why the packages may give other results in a task. */
  warnings: z.array(z.string()),
})

export interface InstalledPackages
  extends Omit<z.infer<typeof answerSchema>, 'files' | 'named' | 'guessed' | 'rewritten'> {
  readonly files: readonly MountedFile[]
}

interface Setting {
  /** The top-level modules that tasks have already. */
  readonly available: readonly string[]
  /** The names that the script and its modules may compute, as in `SourceFacts`. */
  readonly guesses: readonly string[]
  readonly limits: PythonLimits
  readonly runtime: InterpreterRuntime
  /** The interpreter to ask, instead of the one on the PATH. */
  readonly python: string | undefined
}

/** Starts Python only if there are imports. If that fails, each of them has a problem. */
export async function selectPackages(
  imports: readonly PackageImport[],
  { available, guesses, limits, runtime, python }: Setting,
  signal?: AbortSignal,
): Promise<InstalledPackages> {
  const withoutPackages = (reason: string): InstalledPackages => {
    const problems = imports.map(({ name, need }) =>
      need === 'excluded' ? null : explainWithoutPython(name, reason, limits),
    )
    return { files: [], problems, summary: null, warnings: [] }
  }
  const executable = imports.length === 0 ? undefined : findNativeProgram(python)
  if (executable === undefined) return withoutPackages(`there is no ${python ?? 'python3 on the PATH'}`)
  const { packages: versions } = await listRuntimeContents(runtime)
  try {
    const stdout = await runNatively(
      executable,
      'packages',
      { imports, available, guesses, limits, versions },
      { signal },
    )
    const { data: answer } = answerSchema.safeParse(parseAnswer(stdout))
    if (answer === undefined) throw createProgramError()
    const { withheld, sentences } = await withholdFromPackages(answer, COMMAND_WORDING)
    const sources = new Map(answer.files)
    for (const [path, base64] of answer.rewritten)
      sources.set(path, await storeInCache(Buffer.from(base64, 'base64'), signal))
    for (const path of withheld) sources.delete(path)
    const files = [...sources].map(([path, source]) => ({
      path: `${PACKAGES_FOLDER}/${path}`,
      source,
      size: tryStat(source)?.size ?? 0,
    }))
    return { ...answer, files, summary: [answer.summary ?? [], sentences].flat().join('. ') || null }
  } catch (error) {
    signal?.throwIfAborted()
    return withoutPackages(`${executable} failed: ${(error as Error).message}`)
  }
}

/** Returns the path of a file with this content, since a task's library consists of local files. */
async function storeInCache(source: Uint8Array, signal: AbortSignal | undefined): Promise<string> {
  const name = `python-module-${createHash('sha256').update(source).digest('hex').slice(0, 32)}`
  const fileIn = (folder: string): string => join(folder, 'module.py')
  const fill = (folder: string): Promise<void> => writeFile(fileIn(folder), source)
  return fileIn(await ensureCachedFolder(name, fill, () => {}, signal))
}

/** Adds packages to a runtime's library, and their folder to the `sys.path` of the code that its option `-c` runs. */
export function withPackages(runtime: InterpreterRuntime, files: readonly MountedFile[]): InterpreterRuntime {
  if (files.length === 0) return runtime
  const args = runtime.args.map((word, at, all) =>
    all[at - 1] === '-c' ? `__import__("sys").path.append("${PACKAGES_FOLDER}")\n${word}` : word,
  )
  return { ...runtime, library: [...runtime.library, ...files], args }
}

function explainWithoutPython(name: string, reason: string, { compiled }: PythonLimits): string {
  const [top = ''] = name.split('.')
  return Object.hasOwn(compiled, top)
    ? `, which cannot run on volunteers: it needs compiled code. ${compiled[top]}`
    : `, which the volunteers' Python does not have. Askee sends pure packages from your own Python, but ${reason}`
}
