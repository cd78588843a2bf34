import { parse } from 'node:path'
import { AskeeError, shellQuote } from '@askee/core'
import { usageError } from '../errors.ts'
import { readFileArgument } from '../inputs/files.ts'

/** The command that compiles each template to task.wasm. */
export const TEMPLATE_BUILD_COMMANDS = {
  c: 'askee cc -O2 -o task.wasm task.c',
  cpp: 'askee c++ -O2 -o task.wasm task.cpp',
  rust: 'rustc -O --target wasm32-wasip1 -C overflow-checks=on -o task.wasm task.rs',
  go: 'GOOS=wasip1 GOARCH=wasm go build -o task.wasm task.go',
  assemblyscript: 'npx --yes --package assemblyscript asc task.ts -O3 --use abort= -o task.wasm',
} as const

const MAGIC = [0x00, 0x61, 0x73, 0x6d]
/** The languages without an interpreter for tasks. A pattern matches a script's extension, or its first line. */
const LACKING_LANGUAGES = [
  ['R', /^\.(?:r|rmd)$|\bRscript\b/im],
  ['Julia', /^\.jl$|\bjulia\b/im],
  ['MATLAB or Octave', /^\.(?:m|mlx)$|\boctave\b/im],
  ['Java', /^\.(?:jar|java|class)$/i],
  ['Stata or SAS', /^\.(?:do|sas)$/i],
  ['shell scripts', /^\.(?:ba|z)?sh$|^#!.*\b(?:ba|z|da)?sh\b/im],
] as const

/**
 * Reads a binary WebAssembly module that the user names.
 * @throws AskeeError `cli/usage` if it is unreadable or in the text format; `wasm/malformed` for any other content
 */
export async function readModule(path: string): Promise<Uint8Array> {
  const { withoutLauncher } = await import('@askee/wasm')
  const bytes = withoutLauncher(await readFileArgument(path))
  if (MAGIC.every((byte, i) => bytes[i] === byte)) return bytes
  const start = Buffer.from(bytes.subarray(0, 4096)).toString('utf8')
  if (path.endsWith('.wat') || /^\s*(;;[^\n]*\s*|\(;[^;]*;\)\s*)*\(module\b/.test(start)) {
    const binary = path.endsWith('.wat') ? path.replace(/\.wat$/, '.wasm') : `${path}.wasm`
    throw usageError(
      `${path} is WebAssembly text; volunteers run the binary form. Make it with: npx wat2wasm ${shellQuote(path)} -o ${shellQuote(binary)}`,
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
    return `it is a native executable. Compile its source for WASI: ${TEMPLATE_BUILD_COMMANDS.c}. For other languages, see askee help researchers/programs#which-languages-work`
  if (language !== undefined) {
    const build = TEMPLATE_BUILD_COMMANDS[language].replace(/task\.wasm|\S+$/g, (word) =>
      shellQuote(word === 'task.wasm' ? `${name}.wasm` : path),
    )
    return `it is source code. Compile it with: ${build}`
  }
  if (/^\.[cm]?tsx?$/i.test(ext))
    return 'it is TypeScript, which tasks cannot run. Port it to AssemblyScript, a similar language that compiles to WebAssembly: askee new assemblyscript my-task'
  const firstLine = Buffer.from(bytes.subarray(0, 200)).toString().split('\n')[0] ?? ''
  const lacking = LACKING_LANGUAGES.find(([, pattern]) =>
    pattern.test(firstLine.startsWith('#!') ? `${firstLine}\n${ext}` : ext),
  )
  if (lacking !== undefined)
    return `Askee cannot run ${lacking[0]}. Tasks can be in Python, C, C++, Fortran, Rust or Go (askee help researchers/programs#which-languages-work)`
  if (/^\.(py|m?js|lua|rb|pl)$/i.test(ext) || (bytes[0] === 0x23 && bytes[1] === 0x21))
    return 'it is a script. Run its interpreter, built for WASI, and give it the script (askee help researchers/programs#scripts-and-databases)'
  return 'it does not begin with the bytes 00 61 73 6d. For what a task must be, see askee help reference/determinism; askee wasm check FILE checks one'
}
