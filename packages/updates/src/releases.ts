import { readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { type Clock, compareVersions, orUndefined, parse, type Timers } from '@askee/core'
import { writeDurably } from '@askee/store'
import type { TargetFile } from '@tufjs/models'
import { z } from 'zod'
import { createUpdateError } from './errors.ts'
import { parseMetadata } from './metadata.ts'
import { initialTrustedMetadata, refreshMetadata, type TrustedMetadata, trustedSchema } from './refresh.ts'
import { openRepository } from './repository.ts'
import {
  MAX_NOTES_LENGTH,
  UPGRADE_FIELD,
  type UpgradeSteps,
  upgradeSchema,
  versionSchema,
} from './upgrade-steps.ts'

/** Maximum size of a release file: about four times the size of the desktop package. */
const MAX_FILE_BYTES = 1024 ** 3

/** The custom field in the root metadata that holds the repository's location. */
export const REPOSITORY_LOCATION_FIELD = 'x-askee-place'

/** The custom metadata of a release file. */
export const releaseSchema = z.strictObject({
  version: versionSchema,
  /** Release notes in plain text. */
  notes: z.string().max(MAX_NOTES_LENGTH),
})

export interface ReleaseFile {
  readonly name: string
  readonly bytes: number
}

export interface Release extends z.output<typeof releaseSchema> {
  readonly files: readonly ReleaseFile[]
  /** The upgrade steps of this release and of earlier ones. */
  readonly steps?: readonly UpgradeSteps[]
}

export interface ReleaseClient {
  /** The repository's URL or folder. */
  readonly place: string
  /**
   * Returns the newest release after verifying its metadata.
   * @throws AskeeError `update/*`
   */
  newest(): Promise<Release>
  /**
   * Downloads and verifies a file of the newest release.
   * @throws AskeeError `update/*`
   */
  read(file: ReleaseFile): Promise<Buffer>
}

export interface ReleaseClientInit {
  /** The trusted root metadata, as JSON text. */
  readonly root: string
  /** A URL or folder that overrides the location in the root metadata. */
  readonly place?: string | undefined
  /** Path of the file that stores the trusted metadata, for rollback protection. */
  readonly memory: string
}

/**
 * Opens the release repository, trusting the given root metadata.
 * @throws AskeeError `update/damaged` if `root` is invalid, `update/unreachable` if no location is configured
 */
export function openReleaseClient(
  { root, place: named, memory }: ReleaseClientInit,
  { clock, timers }: { readonly clock: Pick<Clock, 'now'>; readonly timers: Pick<Timers, 'every'> },
): ReleaseClient {
  // A newer stored root may have moved the repository.
  const place = named ?? locationOf(initialTrustedMetadata(root, loadTrusted(memory)).root)
  if (place === undefined) {
    const text = 'No source of releases is set: name the folder or address with --from.'
    throw createUpdateError('update/unreachable', text)
  }
  const repository = openRepository(place, timers)
  let targets: Readonly<Record<string, TargetFile>> = {}
  return {
    place,
    async newest() {
      const known = initialTrustedMetadata(root, loadTrusted(memory))
      const signed = await refreshMetadata(repository, known, clock.now(), (trusted) =>
        writeDurably(memory, Buffer.from(JSON.stringify(trusted))),
      )
      targets = signed.targets
      // An unreadable field must not block an update. The files' own notes then point to the steps.
      const upgrade = upgradeSchema.safeParse(signed.unrecognizedFields[UPGRADE_FIELD]).data
      return { ...newestOf(Object.values(targets)), ...upgrade }
    },
    async read({ name }) {
      const target = targets[name]
      const digest = target?.hashes.sha256
      if (target === undefined || digest === undefined || target.length > MAX_FILE_BYTES)
        throw createUpdateError('update/damaged', `${name} is not a file of this release.`)
      const bytes = await repository.read(`targets/${digest}.${name}`, target.length)
      if (bytes === undefined)
        throw createUpdateError('update/unreachable', `${name} is missing at ${place}.`)
      try {
        await target.verify(Readable.from([bytes]))
      } catch (cause) {
        const text = `${name} is not the file that the maintainers signed. It was not kept.`
        throw createUpdateError('update/wrong-file', text, cause)
      }
      return bytes
    },
  }
}

function locationOf(root: string): string | undefined {
  const place = parseMetadata('root', root).signed.unrecognizedFields?.[REPOSITORY_LOCATION_FIELD]
  return typeof place === 'string' ? place : undefined
}

/** Loads the metadata trusted so far. An unreadable file is ignored; signatures are still verified from the bundled root. */
function loadTrusted(path: string): TrustedMetadata | undefined {
  return orUndefined(() => parse(JSON.parse(readFileSync(path, 'utf8')), trustedSchema))
}

function newestOf(targets: readonly TargetFile[]): Release {
  const files = targets.flatMap(({ custom, path: name, length: bytes }) => {
    const about = releaseSchema.safeParse(custom)
    return about.success && isFileName(name) ? [{ ...about.data, name, bytes }] : []
  })
  const [first] = files.toSorted((a, b) => compareVersions(b.version, a.version))
  if (!first) throw createUpdateError('update/unreachable', 'No release was published there yet.')
  const { version, notes } = first
  const newest = files.filter((file) => file.version === version)
  return { version, notes, files: newest.map(({ name, bytes }) => ({ name, bytes })) }
}

/** Whether the name is a plain file name, without separators or special characters. */
export function isFileName(name: string): boolean {
  return /^[\w][\w.+-]{0,127}$/.test(name)
}
