/** Distinguishes the installed packages that a Python job has sent from the researcher's own modules. */
import { getOrInsert } from '@askee/core'
import { asBuffer } from '../bytes.ts'
import type { Described, NamedFile } from '../format/summary.ts'
import { Group } from './group.ts'

/** The folders of a function's task and of a script's task that hold them, without Askee's own files there. */
const IMPORTABLE =
  /^(?:\.askee\/(?!askee\/|(?:main\.py|snapshot|aliases)$)|usr\/local\/lib\/askee-packages\/)(.+)/s
const METADATA_FOLDER = /^([^-]+)(?:-([^-]+).*)?\.(?:dist|egg)-info$/
const METADATA_READ_BYTES = 4096

interface Distribution {
  name: string
  version: string | undefined
  bytes: number
  /** Its top-level modules. */
  readonly modules: Set<string>
}

/** A file's path below a folder of `sys.path`, if it was sent for importing. */
export function importPathOf(name: string): string | undefined {
  return IMPORTABLE.exec(name)?.[1]
}

const topOf = (path: string): string => path.replace(/\/.*|\.py$/s, '')
const normalize = (name: string): string => name.toLowerCase().replace(/[-_.]+/g, '_')

export class SentModules {
  readonly #own = new Set<string>()
  readonly #modules = new Map<string, Group>()
  /** By the folder of their metadata. */
  readonly #distributions = new Map<string, Distribution>()
  readonly #maxEntries: number

  constructor(maxEntries: number) {
    this.#maxEntries = maxEntries
  }

  addOwn(modules: readonly string[]): void {
    for (const name of modules) this.#own.add(name)
  }

  isOwn(path: string): boolean {
    return this.#own.has(topOf(path))
  }

  /** @returns the package that the file describes, if it is the main file of its metadata */
  async add(
    file: NamedFile,
    data: Described,
    index: number,
  ): Promise<{ name: string; version: string } | undefined> {
    const top = topOf(file.name)
    const [, name, version] = METADATA_FOLDER.exec(top) ?? []
    if (name === undefined)
      return void getOrInsert(this.#modules, top, () => new Group(this.#maxEntries)).add(file)
    const found = getOrInsert(this.#distributions, top, () => ({
      name,
      version,
      bytes: 0,
      modules: new Set([normalize(name)]),
    }))
    found.bytes += file.bytes
    const base = file.name.slice(top.length + 1)
    if (!['METADATA', 'PKG-INFO', '', 'top_level.txt'].includes(base)) return undefined
    const text = await readText(data, index)
    if (base === 'top_level.txt') {
      for (const module of text.match(/\w+/g) ?? []) found.modules.add(normalize(module))
      return undefined
    }
    found.name = /^Name: *(\S+)/m.exec(text)?.[1] ?? name
    found.version = /^Version: *(\S+)/m.exec(text)?.[1] ?? version
    return { name: found.name, version: found.version ?? '' }
  }

  /** The files of each of the researcher's own modules. */
  own(): Group[] {
    return [...this.#modules].flatMap(([name, files]) => (this.#own.has(name) ? files : []))
  }

  /** A module that no metadata claims is listed as a package of its own name. */
  packages(): Group {
    const all = [...this.#distributions.values()].map((one) => ({ ...one }))
    const owners = new Map(all.flatMap((one) => [...one.modules].map((module) => [module, one] as const)))
    for (const [name, { bytes }] of this.#modules) {
      if (this.#own.has(name)) continue
      const owner = owners.get(normalize(name))
      if (owner !== undefined) owner.bytes += bytes
      else all.push({ name, version: undefined, bytes, modules: new Set() })
    }
    const packages = new Group()
    for (const { name, version, bytes } of all) packages.add({ name, version, bytes })
    return packages
  }
}

/** Reads nothing of content with a left-out file, because the result must not depend on what a reader supplies. */
async function readText({ content, readStart }: Described, index: number): Promise<string> {
  const isComplete = content.stored?.files.every(({ path, bytes }) => path !== undefined || bytes === 0)
  const start = isComplete && (await readStart?.(index, METADATA_READ_BYTES))
  return start ? asBuffer(start).toString() : ''
}
