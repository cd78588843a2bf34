/**
 * Asks the researcher's Python which installed packages a script needs. It runs the code that chooses a function's packages,
 * which reads their files and imports none of them.
 */
import { z } from 'zod'
import { tryStat } from '../inputs/files.ts'
import type { MountedFile } from '../inputs/task-paths.ts'
import { findNativeProgram } from '../program/native-program.ts'
import type { PythonLimits } from './limits.ts'
import type { InterpreterRuntime } from './runtime.ts'
import { createProgramError, parseAnswer, runNatively } from './shipping.ts'

/** The folder of a task with the packages that are sent. It comes after the runtime's library on `sys.path`. */
const PACKAGES_FOLDER = '/usr/local/lib/askee-packages'

export interface PackageImport {
  readonly name: string
  /** A `named` package is sent whole, whatever its size. */
  readonly need: 'named' | 'required' | 'optional'
}

const answerSchema = z.object({
  /** Each file's path below a folder of `sys.path`, and its local path. */
  files: z.array(z.tuple([z.string(), z.string()])),
  /** For each import, null or why it would fail, as the rest of a sentence that ends with the module's name. */
  problems: z.array(z.string().nullable()),
  /** The runtime's packages that the sent ones may import. */
  libraries: z.array(z.string()),
  /** The names and sizes of what is sent. */
  summary: z.string().nullable(),
})

export interface InstalledPackages extends Omit<z.infer<typeof answerSchema>, 'files'> {
  readonly files: readonly MountedFile[]
}

interface Setting {
  /** The top-level modules that tasks have already. */
  readonly available: readonly string[]
  readonly limits: PythonLimits
  /** The interpreter to ask, instead of the one on the PATH. */
  readonly python: string | undefined
}

/** Starts Python only if there are imports. If that fails, each of them has a problem. */
export async function selectPackages(
  imports: readonly PackageImport[],
  { available, limits, python }: Setting,
  signal?: AbortSignal,
): Promise<InstalledPackages> {
  const withoutPackages = (reason: string): InstalledPackages => {
    const problems = imports.map(({ name }) => explainWithoutPython(name, reason, limits))
    return { files: [], problems, libraries: [], summary: null }
  }
  const executable = imports.length === 0 ? undefined : findNativeProgram(python)
  if (executable === undefined) return withoutPackages(`there is no ${python ?? 'python3 on the PATH'}`)
  try {
    const stdout = await runNatively(executable, 'packages', { imports, available, limits }, { signal })
    const { data: answer } = answerSchema.safeParse(parseAnswer(stdout))
    if (answer === undefined) throw createProgramError()
    const files = answer.files.map(([path, source]) => ({
      path: `${PACKAGES_FOLDER}/${path}`,
      source,
      size: tryStat(source)?.size ?? 0,
    }))
    return { ...answer, files }
  } catch (error) {
    signal?.throwIfAborted()
    return withoutPackages(`${executable} failed: ${(error as Error).message}`)
  }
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
