import { spawnSync } from 'node:child_process'
import { accessSync, constants, statSync } from 'node:fs'
import { delimiter, resolve } from 'node:path'
import { orUndefined } from '@askee/core'
import { MINUTE } from '@askee/core/units'

const PRINT_EXECUTABLE = 'import sys; sys.stdout.buffer.write(sys.executable.encode())'

/**
 * Returns the path of the program that the option `compareWith` names, or without it of the Python on the PATH.
 * @param first the folders in which a bare name is sought before the PATH
 */
export function findNativeProgram(name: string | undefined, first = ['.']): string | undefined {
  const path = (process.env.PATH ?? '').split(delimiter).filter(Boolean)
  if (name !== undefined)
    return listCandidates([name], /[/\\]/.test(name) ? ['.'] : [...first, ...path]).find(isExecutable)
  const pythons = listCandidates(['python3', 'python'], path)
  if (process.platform !== 'win32') return pythons.find(isExecutable)
  // By default, python.org's installer puts only the launcher `py` on the PATH.
  for (const candidate of [...pythons, ...listCandidates(['py'], path)]) {
    const interpreter = isExecutable(candidate) ? askForInterpreter(candidate) : undefined
    if (interpreter !== undefined) return interpreter
  }
  return undefined
}

function listCandidates(names: readonly string[], folders: readonly string[]): string[] {
  const files = process.platform === 'win32' ? names.flatMap((name) => [`${name}.exe`, name]) : names
  return folders.flatMap((folder) => files.map((name) => resolve(folder, name)))
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch (error) {
    // Python's install manager and the Microsoft Store create app execution aliases, on which only `stat` fails.
    // See https://github.com/nodejs/node/issues/36790.
    const isDenied = (error as NodeJS.ErrnoException).code === 'EACCES'
    return process.platform === 'win32' && isDenied && orUndefined(() => accessSync(path) ?? true) === true
  }
}

/** Returns the interpreter that a program starts. Windows has a `python.exe` that starts none, and only advertises the Store. */
function askForInterpreter(program: string): string | undefined {
  // Without this, the install manager downloads a Python if it has none.
  const env = { ...process.env, PYTHON_MANAGER_AUTOMATIC_INSTALL: 'false' }
  const options = { env, encoding: 'utf8', timeout: MINUTE, windowsHide: true } as const
  const { status, stdout } = spawnSync(program, ['-I', '-S', '-c', PRINT_EXECUTABLE], options)
  if (status !== 0) return undefined
  return stdout !== '' && isExecutable(stdout) ? stdout : program
}
