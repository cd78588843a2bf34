import { hash } from 'node:crypto'
import { getOrInsert } from '@askee/core'

/** Bounds the memory for a job whose tasks each have files of their own names. */
const MAX_NAMES = 50_000

/** Finds what has changed between the parts of a job. A file that differs within one part is an input, and has no versions. */
export class Versions {
  readonly #versions = new Map<string, Set<string>>()
  /** The version of each name in the present part, or null if it varies. */
  readonly #part = new Map<string, string | null>()

  beginPart(): void {
    for (const [name, version] of this.#part)
      if (version !== null && (this.#versions.has(name) || this.#versions.size < MAX_NAMES))
        getOrInsert(this.#versions, name, () => new Set()).add(version)
    this.#part.clear()
  }

  add(name: string, content: string): void {
    const known = this.#part.get(name)
    if (known === undefined && this.#part.size >= MAX_NAMES) return
    const version = hash('sha256', content, 'base64')
    this.#part.set(name, known === undefined || known === version ? version : null)
  }

  /** The names with more than one version. Call it after the last task. */
  list(): { name: string; count: number }[] {
    this.beginPart()
    return [...this.#versions].flatMap(([name, { size }]) => (size > 1 ? { name, count: size } : []))
  }
}
