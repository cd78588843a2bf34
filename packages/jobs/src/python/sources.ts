/** Reads a script and its modules, and has them analyzed in batches, since each request starts an interpreter. */
import { readFileSync } from 'node:fs'
import { relative } from 'node:path'
import { decodeText, escapeTerminalText } from '@askee/core/text'
import { createUnreadableFileError } from '../errors.ts'
import { type JobContext, warning } from '../events.ts'
import type { SourceAnalyzer, SourceFacts } from './analysis.ts'

/** A line that starts like an import. The group has the names of its modules. */
const IMPORT_LINE = /^[ \t]*(?:from(?= +\S+ +import\b) +(\S+)|import +([^#;\n]+))/gm

export interface Source extends SourceFacts {
  readonly path: string
  /** The path as messages show it. */
  readonly label: string
  readonly text: string
  /** Python cannot run a file in this encoding, although it can be analyzed. */
  readonly isUtf16: boolean
}

export class SourceReader {
  readonly #script: string
  readonly #analyzer: SourceAnalyzer | undefined
  readonly #context: JobContext
  readonly #sources = new Map<string, Source>()
  #hasWarned = false

  /** @param analyzer undefined for Askee's own code, which needs no checks */
  constructor(script: string, analyzer: SourceAnalyzer | undefined, context: JobContext) {
    this.#script = script
    this.#analyzer = analyzer
    this.#context = context
  }

  /**
   * @param upcoming the files that will be read later. They are analyzed together with this one
   * @throws AskeeError `cli/usage` if a file is unreadable
   */
  async read(path: string, upcoming: Iterable<string> = []): Promise<Source> {
    if (!this.#sources.has(path)) await this.#load(new Set([path, ...upcoming]).difference(this.#sources))
    return this.#sources.get(path) as Source
  }

  async #load(paths: ReadonlySet<string>): Promise<void> {
    const files = [...paths].map((path) => ({
      path,
      bytes: readBytes(path),
      isScript: path === this.#script,
    }))
    const analyzed = await this.#analyzer?.analyze(files)
    for (const file of files) {
      const { path, bytes } = file
      const label = escapeTerminalText(relative(this.#context.root, path))
      const text = decodeText(bytes)
      const facts = analyzed?.get(file)
      if (facts === undefined) this.#warnOnce(label)
      this.#sources.set(path, {
        path,
        label,
        text,
        isUtf16: hasUtf16Mark(bytes),
        ...(facts ?? guessFacts(text)),
      })
    }
  }

  #warnOnce(label: string): void {
    if (this.#analyzer === undefined || this.#hasWarned) return
    this.#hasWarned = true
    const reasons = escapeTerminalText(this.#analyzer.failures.join(', and '))
    const text = `${label} and its modules were not checked for what a task cannot do, because ${reasons}. Their imports are guessed, so name any module that a task lacks with --files`
    this.#context.emit(warning('unchecked-script', text))
  }
}

/** Without a parser, searches for lines that start like an import. One may be part of a string, so none is certain to run. */
function guessFacts(text: string): SourceFacts {
  const items = [...text.matchAll(IMPORT_LINE)].flatMap(([, from, list]) => (from ?? list ?? '').split(','))
  const names = items.flatMap((item) => /^\p{IDC}+/u.exec(item.trim()) ?? [])
  const imports = names.map((name) => ({ name, isNested: true }))
  return { imports, importsByName: [], relativeImports: [], guesses: ['*'], checks: null, error: null }
}

function hasUtf16Mark(bytes: Uint8Array): boolean {
  return ['fffe', 'feff'].includes(Buffer.from(bytes.subarray(0, 2)).toString('hex'))
}

function readBytes(path: string): Uint8Array {
  try {
    return readFileSync(path)
  } catch (error) {
    throw createUnreadableFileError(path, error)
  }
}
