/** Chooses and caches the snapshots from which a function's tasks start: docs/internals/execution.md, "Python snapshots". */
import { createHash } from 'node:crypto'
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { crc32 } from 'node:zlib'
import { assertDiskSpace, orUndefined, renameWithRetrySync } from '@askee/core'
import { tryStat } from '../inputs/files.ts'

/** Of these packages, the subpackages that a job uses are preloaded too. */
const WITH_SUBPACKAGES = ['scipy', 'statsmodels']
const WITHOUT_NUMPY = ['networkx', 'sympy']
/** The packages that are slow to import. Matplotlib is left out, because its import creates files. */
const SLOW_PACKAGES = [...WITH_SUBPACKAGES, ...WITHOUT_NUMPY, 'numpy', 'pandas', 'patsy', 'sklearn']
const NUMPY_MODULES = ['numpy', 'numpy.fft', 'numpy.ma', 'numpy.random', 'askee._guest.codec_science']
/** These import most other subpackages of scikit-learn, most of SciPy, and pandas. A task imports the rest. */
const SKLEARN_MODULES =
  'cluster compose datasets ensemble impute model_selection naive_bayes neural_network pipeline'
    .split(' ')
    .map((name) => `sklearn.${name}`)
const MAX_CACHED = 12
/** The time of an empty file with this suffix shows when a snapshot was last needed. Its own time must not change during an upload. */
const USED_SUFFIX = '.used'
const CHECKSUM_BYTES = 4

export interface SnapshotNeed {
  /** The runtime's folder of snapshots. */
  readonly folder: string
  /** A digest of the code that does the imports. */
  readonly code: string
  readonly imports: readonly string[]
  /** Whether only one task needs it. Making it costs more than that task's imports, so that waits for a second job. */
  readonly maySkip: boolean
}

export interface Snapshot {
  readonly path: string
  readonly modules: readonly string[]
  readonly state: 'cached' | 'skipped' | 'missing'
  /** The bytes by which a cached snapshot grows a task's memory. */
  readonly addedBytes: number
}

export class SnapshotCache {
  /** The memory that each snapshot adds to a task. Only a snapshot whose checksum was verified has an entry. */
  readonly #addedBytes = new Map<string, number>()

  async find({ folder, code, imports, maySkip }: SnapshotNeed): Promise<Snapshot> {
    const modules = selectModules(imports)
    const name = createHash('sha256')
      .update(JSON.stringify([code, modules]))
      .digest('hex')
      .slice(0, 32)
    const path = join(folder, `${name}.snapshot`)
    const addedBytes = await this.#open(path)
    if (addedBytes !== undefined) return { path, modules, state: 'cached', addedBytes }
    const isSkipped = maySkip && !existsSync(path) && !existsSync(path + USED_SUFFIX)
    if (isSkipped) markAsUsed(path)
    return { path, modules, state: isSkipped ? 'skipped' : 'missing', addedBytes: 0 }
  }

  /**
   * Adds a snapshot atomically, and evicts the least recently used ones.
   * @param saved the folder with the memories that the runtime has saved
   * @throws AskeeError `file/disk-full`
   */
  async store(path: string, saved: string): Promise<void> {
    const { encodeSnapshot } = await import('@askee/wasm')
    const read = (name: string): Buffer => readFileSync(join(saved, name))
    const snapshot = Buffer.concat([
      ...encodeSnapshot(read('.askee-before'), read('.askee-after')),
      Buffer.alloc(CHECKSUM_BYTES),
    ])
    snapshot.writeUInt32LE(computeChecksum(snapshot), snapshot.length - CHECKSUM_BYTES)
    assertDiskSpace(path, snapshot.length)
    markAsUsed(path)
    const partial = `${path}.${process.pid}`
    try {
      writeFileSync(partial, snapshot)
      renameWithRetrySync(partial, path)
    } finally {
      rmSync(partial, { force: true })
    }
    // Another process may be evicting or reading the same files.
    orUndefined(() => evictOldest(dirname(path)))
  }

  /** Returns the memory that an intact snapshot adds, and postpones its eviction. */
  async #open(path: string): Promise<number | undefined> {
    if (!existsSync(path)) return undefined
    if (!this.#addedBytes.has(path)) {
      const snapshot = readFileSync(path)
      const end = snapshot.length - CHECKSUM_BYTES
      if (end <= 0 || snapshot.readUInt32LE(end) !== computeChecksum(snapshot)) return undefined
      const { readAddedMemory } = await import('@askee/wasm')
      this.#addedBytes.set(path, readAddedMemory(snapshot))
      orUndefined(() => markAsUsed(path))
    }
    return this.#addedBytes.get(path)
  }
}

function markAsUsed(path: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path + USED_SUFFIX, '')
}

function computeChecksum(snapshot: Uint8Array): number {
  return crc32(snapshot.subarray(0, -CHECKSUM_BYTES))
}

function evictOldest(folder: string): void {
  const paths = globSync('*.snapshot', { cwd: folder }).map((name) => join(folder, name))
  const usedAt = (path: string): number => tryStat(path + USED_SUFFIX)?.mtimeMs ?? 0
  const newestFirst = paths.sort((a, b) => usedAt(b) - usedAt(a))
  for (const path of newestFirst.slice(MAX_CACHED)) rmSync(path)
}

/** Returns the modules to preload. The choice is coarse, so that similar jobs share a snapshot. */
function selectModules(imports: readonly string[]): string[] {
  const modules = imports.flatMap(listModulesFor)
  const selected = modules.includes('sklearn')
    ? [...modules.filter((name) => !/^(?:scipy|pandas)/.test(name)), ...SKLEARN_MODULES]
    : modules
  return [...new Set(selected)].sort()
}

function listModulesFor(imported: string): string[] {
  const [top = '', subpackage = '', member] = imported.split('.')
  if (!SLOW_PACKAGES.includes(top)) return []
  const modules = [top, ...(WITHOUT_NUMPY.includes(top) ? [] : NUMPY_MODULES)]
  if (!WITH_SUBPACKAGES.includes(top)) return modules
  // Other names are classes, such as `scipy.LowLevelCallable`, or variables, such as `scipy.__version__`.
  const isPublic = /^[a-z]/.test(subpackage)
  // statsmodels has its public names in modules such as `formula.api`. SciPy's optimizers wrap a function with `_lib._util`.
  if (isPublic ? member === 'api' : subpackage.startsWith('_') && member !== undefined)
    return [...modules, `${top}.${subpackage}.${member}`]
  return isPublic ? [...modules, `${top}.${subpackage}`] : modules
}
