import { readFile, writeFile } from 'node:fs/promises'
import { parse } from 'node:path'
import { AskeeError, fileErrorReason, shellQuote, toFileError } from '@askee/core'
import { usageError } from '../exit.ts'
import { TEMPLATE_BUILD_COMMANDS } from './new.ts'

/**
 * Reads a file that the command line names.
 * @throws AskeeError `cli/usage` with the path and the cause
 */
export async function readFileArgument(path: string): Promise<Uint8Array> {
  const bytes = await readFile(path).catch((error: unknown) => {
    throw createUnreadableFileError(path, error)
  })
  return new Uint8Array(bytes)
}

/**
 * Writes a file that the command line names.
 * @throws AskeeError `file/*`. The message includes the path, because Node's own error for a full disk does not
 */
export async function writeFileArgument(path: string, content: string | Uint8Array): Promise<void> {
  await writeFile(path, content).catch((error: unknown) => {
    throw toFileError(error, path) ?? error
  })
}

export function createUnreadableFileError(path: string, error: unknown): AskeeError {
  const { code } = error as NodeJS.ErrnoException
  const unreadable = (why: string): AskeeError => usageError(`cannot read ${path}: ${why}`)
  if (code === 'EISDIR') return unreadable('it is a directory')
  if (code !== 'ENOENT') return unreadable(fileErrorReason(error))
  // Node decodes arguments as UTF-8, so a name in another encoding matches no file.
  return unreadable(
    path.includes('\u{fffd}') ? 'its name is not in UTF-8. Rename it' : 'there is no such file',
  )
}

const MAGIC = [0x00, 0x61, 0x73, 0x6d]

/**
 * Reads a binary WebAssembly module that the command line names.
 * @throws AskeeError `cli/usage` if it is unreadable or in the text format; `wasm/malformed` for any other content
 */
export async function readModule(path: string): Promise<Uint8Array> {
  const bytes = await readFileArgument(path)
  if (MAGIC.every((byte, i) => bytes[i] === byte)) return bytes
  const start = Buffer.from(bytes.subarray(0, 4096)).toString('utf8')
  if (path.endsWith('.wat') || /^\s*(;;[^\n]*\s*|\(;[^;]*;\)\s*)*\(module\b/.test(start)) {
    const binary = path.endsWith('.wat') ? path.replace(/\.wat$/, '.wasm') : `${path}.wasm`
    throw usageError(
      `${path} is WebAssembly text; nodes run the binary form. Make it with: npx wat2wasm ${shellQuote(path)} -o ${shellQuote(binary)}`,
    )
  }
  throw new AskeeError(
    'wasm/malformed',
    `${path} is not a WebAssembly module: ${explainNonModule(path, bytes)}`,
  )
}

const LANGUAGE_BY_EXTENSION: Readonly<Record<string, keyof typeof TEMPLATE_BUILD_COMMANDS>> = {
  '.c': 'c',
  '.cc': 'cpp',
  '.cpp': 'cpp',
  '.cxx': 'cpp',
  '.rs': 'rust',
  '.go': 'go',
}
/** Magic bytes of Linux, Windows and macOS executables, in hexadecimal. */
const NATIVE_MAGIC = ['7f454c46', '4d5a', 'cffaedfe', 'cafebabe']

/** Explains why a file is not a WebAssembly module, and how to build a module from it. */
function explainNonModule(path: string, bytes: Uint8Array): string {
  const { name, ext } = parse(path)
  const language = LANGUAGE_BY_EXTENSION[ext.toLowerCase()]
  if (bytes.byteLength === 0) return 'it is empty'
  if (NATIVE_MAGIC.some((start) => Buffer.from(bytes.subarray(0, 4)).toString('hex').startsWith(start)))
    return `it is a native executable. Compile its source for WASI: ${TEMPLATE_BUILD_COMMANDS.c}, or as docs/researchers/programs.md says for other languages`
  if (language !== undefined) {
    const build = TEMPLATE_BUILD_COMMANDS[language].replace(/task\.wasm|\S+$/g, (word) =>
      shellQuote(word === 'task.wasm' ? `${name}.wasm` : path),
    )
    return `it is source code. Compile it with: ${build}`
  }
  if (/^\.(py|m?js|lua|rb|pl|r|sh)$/i.test(ext) || (bytes[0] === 0x23 && bytes[1] === 0x21))
    return 'it is a script. Run its interpreter, built for WASI, and give it the script: docs/researchers/programs.md, "Scripts, and databases"'
  return 'it does not begin with the bytes 00 61 73 6d. docs/reference/determinism.md says what a task must be; askee wasm check FILE checks one'
}
