/** Reads the text of a program's own sources, for what clang's code does not show. */
import { existsSync, readFileSync } from 'node:fs'
import type { SourceLocation } from './module.ts'

interface SourceText {
  /** One character for each byte, because clang's columns count bytes. */
  readonly text: string
  readonly lineStarts: readonly number[]
}

export class Sources {
  readonly #systemFolders: readonly string[]
  readonly #files = new Map<string, SourceText>()

  constructor(systemFolders: readonly string[]) {
    this.#systemFolders = systemFolders
  }

  /** Whether a file belongs to a library that Askee provides. */
  isSystemFile(file: string): boolean {
    return this.#systemFolders.some((folder) => file.startsWith(folder))
  }

  /** A `#line` directive can name a file that does not exist, whose text is empty. */
  read(file: string): SourceText {
    return this.#files.getOrInsertComputed(file, () => {
      const text = existsSync(file) ? readFileSync(file, 'latin1') : ''
      return { text, lineStarts: [0, ...text.matchAll(/\n/g).map(({ index }) => index + 1)] }
    })
  }

  /** Returns the position in the file's text, or NaN. */
  offsetOf({ file, line, column }: SourceLocation): number {
    return (this.read(file).lineStarts[line - 1] ?? Number.NaN) + column - 1
  }
}
