/** How messages about files name a path and an option, on the command line and in Python. */
import { sep } from 'node:path'
import { shellQuote } from '@askee/core'

export interface Wording {
  /** The option that sends files. */
  readonly files: string
  /** The option that declares a path or variable absent. */
  readonly absent: string
  /** The advice on how to send an environment variable. */
  readonly sendVariable: (name: string) => string
  readonly quote: (path: string) => string
  /** The sentence that tells the user to send a path. */
  readonly addFile: (path: string) => string
  /** The advice on how to send a package whole. */
  readonly nameModule: (name: string) => string
  /** The advice on how to send a link's target. */
  readonly followLink: string
}

export const COMMAND_WORDING: Wording = {
  files: '--files',
  absent: '--absent',
  sendVariable: (name) => `add --env ${name}="$${name}"`,
  quote: (path) => path,
  addFile: (path) => `Add --files ${shellQuote(path)}`,
  nameModule: (name) => `add the line "# askee: modules=${name}" to the script`,
  followLink: 'let volunteers read its target with --follow-links',
}

const toPythonString = (path: string): string => `'${path.replaceAll(sep, '/').replace(/['\\]/g, '\\$&')}'`

export const FUNCTION_WORDING: Wording = {
  files: 'files=',
  absent: 'absent=',
  sendVariable: () => 'read it outside the function, and pass it as an argument or a global variable',
  quote: toPythonString,
  addFile: (path) => `Pass files=[${toPythonString(path)}]`,
  nameModule: (name) => `pass modules=[${toPythonString(name)}]`,
  followLink: 'add its target to files=',
}
