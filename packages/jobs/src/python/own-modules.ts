/** Chooses the modules of a script's folder that its code can import. `_shipping/own_modules.py` does that for a function. */
import { join } from 'node:path'
import type { Emit } from '../events.ts'
import { tryStat } from '../inputs/files.ts'
import { withholdFromPackages } from '../inputs/private-files.ts'
import { walkFiles } from '../inputs/task-paths.ts'
import { COMMAND_WORDING } from '../inputs/wording.ts'
import type { Source } from './sources.ts'

interface OwnModule {
  /** Its path below the script's folder, with `/` separators. */
  readonly path: string
  readonly name: string
}

/** A module is needed if import statements lead to it, and guessed if only a computed name may do so. */
export class OwnModules {
  readonly #folder: string
  readonly #emit: Emit
  /** The modules of the imported packages by their local paths, in the order that the tasks' keys cover. */
  readonly #modules = new Map<string, OwnModule>()
  /** The absolute names that each file imports, by its local path. */
  readonly #imports = new Map<string, readonly string[]>()
  /** The names of the needed modules, and of the packages above them. */
  readonly #needed = new Set<string>()
  readonly #guesses = new Set<string>()
  /** Whether each guessed module is withheld, by its local path. */
  readonly #verdicts = new Map<string, boolean>()

  constructor(folder: string, emit: Emit) {
    this.#folder = folder
    this.#emit = emit
  }

  /** The local paths of the modules that may be sent. */
  get candidates(): string[] {
    return [...this.#modules.keys()]
  }

  /** The absolute names that the code may compute. */
  get guesses(): string[] {
    return [...this.#guesses]
  }

  /**
   * Adds the source files of a top-level module to the candidates, and returns them. A subfolder without `__init__.py` counts
   * as that module only if there is no `top.py` and the runtime has no module of that name.
   */
  find(top: string, isInRuntime: boolean): string[] {
    const root = join(this.#folder, top)
    const isPackage = tryStat(join(root, '__init__.py')) !== undefined
    const isFile = !isPackage && tryStat(`${root}.py`) !== undefined
    if (!isPackage && !isFile && (isInRuntime || tryStat(root)?.isDirectory() !== true)) return []
    const files = isFile
      ? [{ path: `${top}.py`, source: `${root}.py` }]
      : [...walkFiles(root, top, this.#emit)].filter(
          ({ path }) => path.endsWith('.py') && !path.includes('/.'),
        )
    for (const { path, source } of files)
      this.#modules.set(source, { path, name: path.replace(/(?:\/__init__)?\.py$/, '').replaceAll('/', '.') })
    return files.map(({ source }) => source)
  }

  needWhole(top: string): void {
    for (const { name } of this.#modules.values()) if (`${name}.`.startsWith(`${top}.`)) this.#need(name)
  }

  /** Records what a chosen file can import. */
  follow({ path, imports, importsByName, relativeImports, guesses }: Source, isScript: boolean): void {
    const module = this.#modules.get(path)
    const folders = module?.path.split('/').slice(0, -1) ?? []
    const toAbsolute = (name: string): string => {
      const dots = name.search(/[^.]|$/)
      return dots === 0 ? name : [...folders.slice(0, folders.length + 1 - dots), name.slice(dots)].join('.')
    }
    // `from a import *` does not import every submodule.
    const names = [...imports.map(({ name }) => name), ...importsByName, ...relativeImports].map((name) =>
      toAbsolute(name).replace(/\.?\*$/, ''),
    )
    if (isScript) for (const name of names) this.#need(name)
    else this.#imports.set(path, names)
    for (const guess of [...names, ...guesses.map(toAbsolute)].flatMap(withParents)) this.#guesses.add(guess)
  }

  /** Returns the local paths of the modules that the code so far can import. One that may hold a secret must be needed. */
  async choose(): Promise<string[]> {
    for (let count = -1; count < this.#needed.size;) {
      count = this.#needed.size
      for (const [source, { name }] of this.#modules) {
        if (!this.#needed.has(name)) continue
        for (const imported of this.#imports.get(source) ?? []) this.#need(imported)
        this.#imports.delete(source)
      }
    }
    const starts = this.guesses.flatMap((guess) => (guess.endsWith('*') ? guess.slice(0, -1) : []))
    const chosen: string[] = []
    for (const [source, { path, name }] of this.#modules) {
      const isNeeded = this.#needed.has(name)
      const isGuessed = this.#guesses.has(name) || starts.some((start) => name.startsWith(start))
      if (!isNeeded && isGuessed && !this.#verdicts.has(source)) {
        const files = { files: [[path, source] as const], named: [], guessed: [path] }
        this.#verdicts.set(source, (await withholdFromPackages(files, COMMAND_WORDING)).withheld.length > 0)
        for (const parent of withParents(name)) this.#guesses.add(parent)
      }
      if (isNeeded || this.#verdicts.get(source) === false) chosen.push(source)
    }
    return chosen
  }

  #need(name: string): void {
    for (const one of withParents(name)) this.#needed.add(one)
  }

  /** Returns the withheld modules' paths below the script's folder, and the sentences that name them. */
  async describeWithheld(): Promise<{ withheld: string[]; sentences: string[] }> {
    const files = [...this.#modules]
      .filter(([source, { name }]) => this.#verdicts.get(source) && !this.#needed.has(name))
      .map(([source, { path }]) => [path, source] as const)
    const guessed = files.map(([path]) => path)
    const { sentences } = await withholdFromPackages({ files, named: [], guessed }, COMMAND_WORDING)
    return { withheld: guessed, sentences }
  }
}

/** Returns `a`, `a.b` and `a.b.c` for `a.b.c`. */
function withParents(name: string): string[] {
  return name.split('.').map((_, at, parts) => parts.slice(0, at + 1).join('.'))
}
