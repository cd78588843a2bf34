import { existsSync } from 'node:fs'
import { usageError } from '../../exit.ts'

/**
 * The Python package runs this command in a temporary folder, with its own code for the sandbox in `.askee`.
 * @throws AskeeError `cli/usage` if that code has the layout of a package older than 0.7.0
 */
export function assertSupportedPythonPackage(files: readonly string[] = []): void {
  if (files.includes('.') && existsSync('.askee/askee/_guest.py'))
    throw usageError(
      'the Python package askee is older than 0.7.0. Update it: pip install --upgrade "askee @ $(askee runtime --pip-url)"',
    )
}
