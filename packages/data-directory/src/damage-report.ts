import { copyFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { type DamageView, damageSchema } from '@askee/client'
import { orUndefined, renameWithRetrySync, systemClock, utf8 } from '@askee/core'
import { writeDurably } from '@askee/store'
import { z } from 'zod'
import { classifyFile } from './layout.ts'
import type { AgentPaths } from './paths.ts'

/** The damage that the owner has yet to acknowledge. It is not encrypted, because it is also written while no key can be read. */
export class DamageReport {
  readonly #folder: string
  readonly #path: string
  #entries: readonly DamageView[]

  constructor({ setAside }: Pick<AgentPaths, 'setAside'>) {
    this.#folder = setAside
    this.#path = join(setAside, 'report.json')
    this.#entries =
      orUndefined(() => z.array(damageSchema).parse(JSON.parse(readFileSync(this.#path, 'utf8')))) ?? []
  }

  list(): readonly DamageView[] {
    return this.#entries
  }

  /** The list for the control API, which omits an empty one. */
  view(): DamageView[] | undefined {
    return this.#entries.length === 0 ? undefined : [...this.#entries]
  }

  /** Whether a restriction is lost, so that no task may run. */
  stopsWork(): boolean {
    return this.#entries.some(({ outcome }) => outcome === 'work-stopped')
  }

  /** Returns a path's name in the table of classes. */
  fileOf(path: string): string {
    return relative(dirname(this.#folder), path).replaceAll(sep, '/')
  }

  /** @param lost the tables that lost rows, or `all` */
  add(path: string, outcome: DamageView['outcome'], lost: readonly string[] = []): void {
    const file = this.fileOf(path)
    const entry = { file, content: classifyFile(file)?.content ?? file, outcome, lost: [...lost] }
    const others = this.#entries.filter((one) => one.file !== file || one.outcome !== outcome)
    this.#save([...others, { ...entry, at: systemClock.now() }])
  }

  remove(isResolved: (entry: DamageView) => boolean): void {
    if (this.#entries.some(isResolved)) this.#save(this.#entries.filter((entry) => !isResolved(entry)))
  }

  /** Moves or copies a file, if it exists, into the first numbered folder of `set-aside` that has none of its name. */
  setAside(path: string, method: 'move' | 'copy' = 'move'): void {
    if (!existsSync(path)) return
    for (let number = 1; ; number++) {
      const target = join(this.#folder, String(number), this.fileOf(path))
      if (existsSync(target)) continue
      mkdirSync(dirname(target), { recursive: true, mode: 0o700 })
      if (method === 'copy') copyFileSync(path, target)
      else renameWithRetrySync(path, target)
      return
    }
  }

  #save(entries: readonly DamageView[]): void {
    this.#entries = entries
    // On a full disk the report still applies in memory, and the next start finds the damage again.
    orUndefined(() => writeDurably(this.#path, utf8(JSON.stringify(entries))))
  }
}
