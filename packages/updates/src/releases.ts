import { existsSync, readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { type Clock, parse, type Timers } from '@askee/core'
import { writeDurably } from '@askee/store'
import type { TargetFile } from '@tufjs/models'
import { z } from 'zod'
import { refuse } from './errors.ts'
import { openMetadata } from './metadata.ts'
import { refresh, type Trusted, trustedFrom } from './refresh.ts'
import { openRepository } from './repository.ts'

/** A desktop package with Electron has a quarter of it. */
const MAX_FILE_BYTES = 1024 ** 3

/** Field of the root's metadata with the place where releases are published. */
export const PLACE_FIELD = 'x-askee-place'

/** What the maintainers say of a file, beside its length and digest. */
export const releaseSchema = z.strictObject({
  version: z.string().regex(/^\d{1,6}(\.\d{1,6}){2}$/),
  /** What the version brings, in plain text. */
  notes: z.string().max(2000),
})

const trustedSchema = z.strictObject({
  line: z.array(z.string().length(64)).max(10_000),
  root: z.string(),
  timestamp: z.string().optional(),
  snapshot: z.string().optional(),
}) satisfies z.ZodType<Trusted>

export interface ReleaseFile {
  readonly name: string
  readonly bytes: number
}

export interface Release extends z.output<typeof releaseSchema> {
  readonly files: readonly ReleaseFile[]
}

export interface Releases {
  /** Where they are published. */
  readonly place: string
  /**
   * The newest one, verified.
   * @throws AskeeError `update/*`
   */
  newest(): Promise<Release>
  /** A file of the newest release, verified. @throws AskeeError `update/*` */
  read(file: ReleaseFile): Promise<Buffer>
}

export interface ReleasesInit {
  /** Metadata of the root that is trusted, as text. */
  readonly root: string
  /** Folder or address, where it is not the one that the root names. */
  readonly place?: string | undefined
  /** File that remembers what was seen, so that nothing older is taken. */
  readonly memory: string
}

/**
 * The releases that the holders of the root's keys publish.
 * @throws AskeeError `update/damaged` when `root` is none, `update/unreachable` when no place is named
 */
export function openReleases(
  { root, place: named, memory }: ReleasesInit,
  { clock, timers }: { readonly clock: Pick<Clock, 'now'>; readonly timers: Pick<Timers, 'every'> },
): Releases {
  // A later root may have moved them.
  const place = named ?? placeOf(trustedFrom(root, recall(memory)).root)
  if (place === undefined) {
    throw refuse(
      'update/unreachable',
      'No source of releases is set: name the folder or address with --from.',
    )
  }
  const repository = openRepository(place, timers)
  let targets: Readonly<Record<string, TargetFile>> = {}
  return {
    place,
    async newest() {
      const known = trustedFrom(root, recall(memory))
      const signed = await refresh(repository, known, clock.now(), (trusted) =>
        writeDurably(memory, Buffer.from(JSON.stringify(trusted))),
      )
      targets = signed.targets
      return newestOf(Object.values(targets))
    },
    async read({ name }) {
      const target = targets[name]
      const digest = target?.hashes.sha256
      if (target === undefined || digest === undefined || target.length > MAX_FILE_BYTES)
        throw refuse('update/damaged', `${name} is not a file of this release.`)
      const bytes = await repository.read(`targets/${digest}.${name}`, target.length)
      if (bytes === undefined) throw refuse('update/unreachable', `${name} is missing at ${place}.`)
      try {
        await target.verify(Readable.from([bytes]))
      } catch (cause) {
        const text = `${name} is not the file that the maintainers signed. It was not kept.`
        throw refuse('update/wrong-file', text, cause)
      }
      return bytes
    },
  }
}

function placeOf(root: string): string | undefined {
  const place = openMetadata('root', root).signed.unrecognizedFields?.[PLACE_FIELD]
  return typeof place === 'string' ? place : undefined
}

/** What cannot be read is begun anew: the signatures still count. */
function recall(path: string): Trusted | undefined {
  if (!existsSync(path)) return undefined
  try {
    return parse(JSON.parse(readFileSync(path, 'utf8')), trustedSchema)
  } catch {
    return undefined
  }
}

function newestOf(targets: readonly TargetFile[]): Release {
  const files = targets.flatMap((target) => {
    const about = releaseSchema.safeParse(target.custom)
    return about.success && isFileName(target.path)
      ? [{ ...about.data, name: target.path, bytes: target.length }]
      : []
  })
  const [first] = files.toSorted((a, b) => compareVersions(b.version, a.version))
  if (first === undefined) throw refuse('update/unreachable', 'No release was published there yet.')
  const { version, notes } = first
  return {
    version,
    notes,
    files: files.filter((file) => file.version === version).map(({ name, bytes }) => ({ name, bytes })),
  }
}

/** Whether a name is that of a file and nothing else, on every system. */
export function isFileName(name: string): boolean {
  return /^[\w][\w.+-]{0,127}$/.test(name)
}

/** Above zero when `a` is newer than `b`: two versions of three numbers. */
export function compareVersions(a: string, b: string): number {
  const [left, right] = [a, b].map((version) => version.split('.').map(Number))
  return left?.map((number, at) => number - (right?.[at] ?? 0)).find((difference) => difference !== 0) ?? 0
}
