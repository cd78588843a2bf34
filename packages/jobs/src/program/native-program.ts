import { accessSync, constants } from 'node:fs'
import { delimiter, resolve } from 'node:path'
import { tryStat } from '../inputs/files.ts'

/** Returns the path of the program that the option `compareWith` names, or without it of the Python on the PATH. */
export function findNativeProgram(name: string | undefined): string | undefined {
  const path = (process.env.PATH ?? '').split(delimiter).filter(Boolean)
  if (name === undefined) return findExecutable(['python3', 'python'], path)
  return findExecutable([name], /[/\\]/.test(name) ? ['.'] : ['.', ...path])
}

function findExecutable(names: readonly string[], folders: readonly string[]): string | undefined {
  const files = process.platform === 'win32' ? names.flatMap((name) => [`${name}.exe`, name]) : names
  return folders
    .flatMap((folder) => files.map((name) => resolve(folder, name)))
    .find((path) => {
      try {
        accessSync(path, constants.X_OK)
        return tryStat(path)?.isFile()
      } catch {
        return false
      }
    })
}
