/** A release is a folder of installers and packages, which `release.json` lists with their digests. */
import { createHash } from 'node:crypto'
import { createReadStream, existsSync } from 'node:fs'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  AskeeError,
  assertDiskSpace,
  orUndefined,
  renameWithRetry,
  systemTimers,
  type Timers,
} from '@askee/core'
import { httpGet } from '@askee/network'
import { z } from 'zod'
import { describeInstallerName } from './inspect.ts'

export const RELEASE_MANIFEST = 'release.json'
const MAX_MANIFEST_BYTES = 64 * 1024
const MAX_FILE_BYTES = 2 ** 31
const MAX_REDIRECTS = 5
/** A download is aborted if it receives nothing in this period. */
const IDLE_TIMEOUT_MS = 60_000

/** The manifest also has each file's properties, which a server ignores, because it inspects the files themselves. */
const manifestSchema = z.object({
  version: z.string().regex(/^\d[\w.+-]{0,63}$/),
  files: z
    .array(
      z.object({
        name: z.string().regex(/^\w[\w.+-]{0,127}$/),
        size: z.int().min(0).max(MAX_FILE_BYTES),
        sha256: z.string().regex(/^[\da-f]{64}$/),
      }),
    )
    .max(64),
})

export type ReleaseManifest = z.output<typeof manifestSchema>

interface CopyOptions {
  /** Receives the name and the size of each file before it is copied. */
  readonly onFile?: (name: string, size: number) => void
  readonly timers?: Pick<Timers, 'every'>
}

/**
 * Copies a release's installers into `folder`, in place of the release that was copied there before. The folder's installers
 * change only if every file matches its digest.
 * @param place a folder, or the https address of one
 * @throws AskeeError `server/release`, `file/disk-full`
 */
export async function copyRelease(
  place: string,
  folder: string,
  { onFile, timers = systemTimers }: CopyOptions = {},
): Promise<ReleaseManifest> {
  const read = (name: string, maxBytes: number): AsyncIterable<Buffer> =>
    readSource(locate(place, name), maxBytes, timers)
  const listed = parseManifest(
    Buffer.concat(await Array.fromAsync(read(RELEASE_MANIFEST, MAX_MANIFEST_BYTES))),
  )
  const files = listed?.files.filter(({ name }) => describeInstallerName(name) !== undefined) ?? []
  if (listed === undefined || files.length === 0)
    throw releaseError(`${locate(place, RELEASE_MANIFEST)} does not list the installers of an Askee release`)
  const manifest = { version: listed.version, files }

  const draft = join(folder, 'release.draft')
  await mkdir(draft, { recursive: true })
  try {
    const copied = new Set<string>()
    for (const { name, size, sha256 } of files) {
      if (existsSync(join(folder, name)) && (await digestFile(join(folder, name))) === sha256) continue
      assertDiskSpace(folder, size)
      onFile?.(name, size)
      await writeFile(join(draft, name), read(name, size), { flush: true })
      const digest = await digestFile(join(draft, name))
      if (digest !== sha256)
        throw releaseError(`${locate(place, name)}: expected the SHA-256 ${sha256}, received ${digest}`)
      copied.add(name)
    }
    const record = join(folder, RELEASE_MANIFEST)
    const previous = existsSync(record) ? parseManifest(await readFile(record)) : undefined
    for (const name of copied) await renameWithRetry(join(draft, name), join(folder, name))
    for (const { name } of previous?.files ?? [])
      if (!files.some((file) => file.name === name)) await rm(join(folder, name), { force: true })
    await writeFile(record, JSON.stringify(manifest))
    return manifest
  } finally {
    await rm(draft, { recursive: true, force: true })
  }
}

/** Returns a file's SHA-256 in hex. */
export async function digestFile(path: string): Promise<string> {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(path)) hash.update(chunk)
  return hash.digest('hex')
}

function parseManifest(bytes: Buffer): ReleaseManifest | undefined {
  return orUndefined(() => manifestSchema.parse(JSON.parse(bytes.toString())))
}

/** Returns the path or address of a release's file. `place` may also name the manifest, or a release's page on GitHub. */
function locate(place: string, name: string): string {
  const base = place.replace(/(?:^|(?<=[/\\]))release\.json$/, '')
  const url = /^\w+:\/\//.test(base) ? URL.parse(base) : undefined
  if (url === undefined) return join(base, name)
  if (url?.protocol !== 'https:' || url.username !== '' || url.password !== '')
    throw releaseError('expected a folder, or an https address without a password')
  const path = url.pathname.replace(/\/$/, '').replace(/\/releases\/tag\/(?=[^/]+$)/, '/releases/download/')
  return `${url.origin}${path}/${name}`
}

async function* readSource(
  source: string,
  maxBytes: number,
  timers: Pick<Timers, 'every'>,
): AsyncIterable<Buffer> {
  const idle = new AbortController()
  let [received, before] = [0, 0]
  const stopChecks = timers.every(IDLE_TIMEOUT_MS, () => {
    if (received === before) idle.abort()
    before = received
  })
  try {
    const chunks = source.startsWith('https:')
      ? await download(source, idle.signal)
      : createReadStream(source)
    for await (const chunk of chunks) {
      received += chunk.byteLength
      if (received > maxBytes) throw new Error(`expected at most ${maxBytes} bytes, received more`)
      yield chunk
    }
  } catch (error) {
    const reason = idle.signal.aborted ? 'the download has stalled' : (error as Error).message
    throw releaseError(`cannot read ${source}: ${reason}`, error)
  } finally {
    stopChecks()
  }
}

async function download(address: string, signal: AbortSignal): Promise<AsyncIterable<Buffer>> {
  let url = URL.parse(address)
  for (let redirects = 0; url?.protocol === 'https:' && redirects <= MAX_REDIRECTS; redirects++) {
    // The operator typed this address, which may be on an intranet.
    const response = await httpGet(url, { accept: '*/*', allowPrivate: true, signal })
    if (response.statusCode === 200) return response
    response.destroy()
    const { location } = response.headers
    if (location === undefined) throw new Error(`the server answers with HTTP ${response.statusCode}`)
    url = URL.parse(location, url.href)
  }
  throw new Error('it redirects too often, or to an address without https')
}

function releaseError(problem: string, cause?: unknown): AskeeError {
  return new AskeeError('server/release', `${problem}. The website's installers are unchanged`, {}, { cause })
}
