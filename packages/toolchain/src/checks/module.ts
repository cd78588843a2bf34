/** The text of an unoptimized LLVM module with line tables, and the means to add checks to it. */
import { basename, resolve } from 'node:path'

export interface SourceLocation {
  /** The absolute path. */
  readonly file: string
  readonly line: number
  readonly column: number
  readonly functionName: string
}

/** The flag that turns the checks of `long` off. */
export const NO_LONG_CHECKS = '-fno-long-checks'

export const REMEDY = `In a task, long and size_t have 32 bits, so the result could differ from that of a 64-bit system. Use int64_t or uint64_t there. If the program is right with 32 bits, build it with ${NO_LONG_CHECKS}.`

/** The name under which wasi-libc imports the function. The checks call no library, so that Rust's linker can take them too. */
const FD_WRITE = '@__imported_wasi_snapshot_preview1_fd_write'
/** A message is an array of three I/O vectors: the cause, the place and the remedy. */
const SUPPORT = `
define internal void @askee.fail(ptr %message) cold noinline noreturn nounwind {
  %written = alloca i32
  %error = call i32 ${FD_WRITE}(i32 2, ptr %message, i32 3, ptr %written)
  call void @llvm.trap()
  unreachable
}
define internal void @askee.require(i1 %holds, ptr %message) alwaysinline nounwind {
  br i1 %holds, label %done, label %failed
failed:
  call void @askee.fail(ptr %message)
  unreachable
done:
  ret void
}`

export class TextModule {
  /** An entry may be replaced by several lines, or by none. */
  readonly lines: string[]
  readonly #original: readonly string[]
  /** The definitions of global variables and of metadata, by their name. */
  readonly #definitions = new Map<string, string>()
  readonly #functions = new Map<string, string>()
  readonly #texts = new Map<string, string>()
  readonly #added: string[] = []
  #names = 0

  constructor(text: string) {
    this.#original = text.split('\n')
    this.lines = [...this.#original]
    for (const line of this.#original) {
      if (/^[@!]/.test(line)) this.#definitions.set(line.slice(0, line.indexOf(' ')), line)
      else if (line.startsWith('de')) this.#functions.set(/@[^(]+/.exec(line)?.[0] ?? '', line)
    }
  }

  /** Returns a line as clang wrote it. */
  original(index: number): string {
    return this.#original[index] ?? ''
  }

  definition(name: string | undefined): string {
    return this.#definitions.get(name ?? '') ?? ''
  }

  /** Whether the module has its own code for a function, which a library's cannot replace. */
  defines(name: string): boolean {
    return /^define (?!available_externally)/.test(this.#functions.get(name) ?? '')
  }

  /** Returns the index of the last line before `index` that starts with `prefix`, or −1 if its function has none. */
  findBefore(index: number, prefix: string): number {
    for (let at = index - 1; at >= 0 && this.original(at) !== '}'; at--)
      if (this.original(at).startsWith(prefix)) return at
    return -1
  }

  /** Returns the source of the instruction in a line. Code from a macro has the location of the macro's use. */
  locate(index: number): SourceLocation | undefined {
    // An `invoke` takes two lines.
    const last = this.original(index + Number(/^ +to label /.test(this.original(index + 1))))
    const location = this.definition(/!dbg (!\d+)/.exec(last)?.[1])
    if (location === '') return undefined
    const follow = (node: string, field: string): string =>
      this.definition(new RegExp(`\\b${field}: (!\\d+)`).exec(node)?.[1])
    const text = (node: string, field: string): string =>
      decodeText(new RegExp(`\\b${field}: "([^"]*)"`).exec(node)?.[1] ?? '')
    let scope = follow(location, 'scope')
    const file = follow(scope, 'file')
    while (scope.includes('!DILexicalBlock')) scope = follow(scope, 'scope')
    return {
      file: resolve(text(file, 'directory'), text(file, 'filename')),
      line: Number(/line: (\d+)/.exec(location)?.[1] ?? 0),
      column: Number(/column: (\d+)/.exec(location)?.[1] ?? 0),
      functionName: text(scope, 'name') || 'an initializer',
    }
  }

  /** Returns a new name for a value, without its sigil. */
  createName(): string {
    return `askee.${this.#names++}`
  }

  add(definition: string): void {
    this.#added.push(definition)
  }

  /** Adds the declaration of a function or variable, unless the module has one. */
  declare(name: string, declaration: string): void {
    if (this.#functions.has(name) || this.#definitions.has(name)) return
    this.#functions.set(name, declaration)
    this.add(declaration)
  }

  /** Adds the message for a failure in a line, and returns its name. It names no folder, because volunteers get the program. */
  addMessage(cause: string, index: number): string {
    const at = this.locate(index)
    const place = at === undefined ? '' : ` in ${at.functionName} (${basename(at.file)}:${at.line})`
    const vectors = [`askee: ${cause}`, `${place}. `, `${REMEDY}\n`].map(
      (text) => `{ ptr, i32 } { ptr ${this.#addText(text)}, i32 ${Buffer.byteLength(text)} }`,
    )
    const name = `@${this.createName()}`
    this.add(`${name} = private unnamed_addr constant [3 x { ptr, i32 }] [${vectors.join(', ')}]`)
    return name
  }

  /** Returns instructions that end the task unless `value` fits into 32 bits. An unsigned value may have wrapped below 0. */
  requireFit(type: string, value: string, isSigned: boolean, message: string, bundle = ''): string {
    const name = `%${this.createName()}`
    return `  ${name}.shifted = add ${type} ${value}, ${2 ** 31}
  ${name} = icmp ult ${type} ${name}.shifted, ${2 ** 32 + (isSigned ? 0 : 2 ** 31)}
  call void @askee.require(i1 ${name}, ptr ${message})${bundle}\n`
  }

  /** Returns the module's text. No line tables are generated from it, because the linker would drop them. */
  finish(): string {
    this.declare('@llvm.trap', 'declare void @llvm.trap()')
    this.declare(
      FD_WRITE,
      `declare i32 ${FD_WRITE}(i32, ptr, i32, ptr) nounwind "wasm-import-module"="wasi_snapshot_preview1" "wasm-import-name"="fd_write"`,
    )
    const text = [...this.lines, ...this.#added, ...(this.#texts.size > 0 ? [SUPPORT] : [])].join('\n')
    return text.replace('emissionKind: LineTablesOnly', 'emissionKind: NoDebug')
  }

  #addText(text: string): string {
    return this.#texts.getOrInsertComputed(text, () => {
      const [name, bytes] = [`@${this.createName()}`, Buffer.from(text)]
      const escaped = bytes.toString('hex').replace(/../g, '\\$&')
      this.add(`${name} = private unnamed_addr constant [${bytes.length} x i8] c"${escaped}"`)
      return name
    })
  }
}

/** Decodes a string of LLVM, which has the bytes of UTF-8 as hexadecimal escapes. */
export function decodeText(escaped: string): string {
  const bytes = escaped.replace(/\\(\\|\w\w)/g, (_all, code: string) =>
    code === '\\' ? code : String.fromCharCode(Number.parseInt(code, 16)),
  )
  return Buffer.from(bytes, 'latin1').toString()
}

/** Splits a list up to its closing parenthesis. A constant expression has commas of its own. */
export function splitArguments(text: string): string[] {
  const parts = ['']
  let depth = 0
  for (const character of text) {
    depth += Number(character === '(') - Number(character === ')')
    if (depth < 0) break
    if (character === ',' && depth === 0) parts.push('')
    else parts[parts.length - 1] += character
  }
  return parts.map((part) => part.trim())
}
