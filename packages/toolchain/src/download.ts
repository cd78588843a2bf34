/** Downloads pinned source archives, with the mirror and proxy settings of the user's package managers. */
import { execFile, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readFile, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { AskeeError } from '@askee/core'
import { toolchainCachePath } from './cache.ts'
import { runSetupCommand } from './zig.ts'

interface PinnedArchive {
  readonly sha256: string
  /** Arguments for tar that select the files to unpack. Default: all, without the top folder. */
  readonly select?: readonly string[]
}

export type PinnedSource = PinnedArchive &
  (
    | {
        /** The archive's path below `pool/main` in Debian, such as `g/gsl/gsl_2.7.1+dfsg.orig.tar.gz`. */
        readonly debian: string
        /** The authors' own release, for systems whose apt mirror lacks that archive, or that have no apt. */
        readonly upstream?: PinnedArchive & { readonly url: string }
      }
    | { readonly npm: { readonly name: string; readonly version: string } }
  )

/** One place that has a source. */
interface Origin extends PinnedArchive {
  readonly name: string
  readonly description: string
  /** Downloads the archive to `path`. Returns the reason of a failure. */
  fetch(path: string): string | undefined | Promise<string | undefined>
}

/** Saves a URL in a file. It runs in a process of its own, because Node reads proxy and certificate settings only at its start. */
const DOWNLOAD_SCRIPT = `const [, url, path] = process.argv
  fetch(url, { headers: { 'accept-encoding': 'identity' } })
    .then((response) => (response.ok ? fs.promises.writeFile(path, response.body) : Promise.reject('HTTP ' + response.status)))
    .catch((error) => { console.log(String(error.cause?.message || error)); process.exit(1) })`

/**
 * Unpacks a source archive into `folder`. An archive in the cache's folder `sources` is used instead of a download.
 * @throws AskeeError `cli/download`
 */
export async function unpackSource(source: PinnedSource, folder: string): Promise<void> {
  const origins = listOrigins(source)
  const sources = join(toolchainCachePath(), 'sources')
  const provided = origins.filter(({ name }) => existsSync(join(sources, name)))
  const failures: string[] = []
  await mkdir(folder, { recursive: true })
  for (const origin of provided.length > 0 ? provided : origins) {
    const archive = join(provided.length > 0 ? sources : folder, origin.name)
    const failure = provided.length > 0 ? undefined : await origin.fetch(archive)
    const found =
      failure === undefined
        ? createHash('sha256')
            .update(await readFile(archive))
            .digest('hex')
        : ''
    // Every pinned archive is trusted, wherever it came from.
    const pinned = origins.find(({ sha256 }) => sha256 === found)
    // GNU tar takes the drive letter of a Windows path for a host name.
    const file = provided.length > 0 ? archive : origin.name
    if (pinned)
      await runSetupCommand('tar', ['-xf', file, ...(pinned.select ?? ['--strip-components=1'])], folder)
    await rm(join(folder, origin.name), { force: true })
    if (pinned) return
    const reason = failure ?? `expected the SHA-256 ${origin.sha256}, received ${found}`
    failures.push(`${provided.length > 0 ? archive : origin.description}: ${reason}`)
  }
  const { name, description } = origins.at(-1) as Origin
  const remedy = `Get it from ${description}, and save it as ${join(sources, name)}`
  throw new AskeeError('cli/download', [`cannot download ${name}`, ...failures, remedy].join('\n'))
}

function listOrigins(source: PinnedSource): Origin[] {
  if ('npm' in source) {
    const name = `${source.npm.name}-${source.npm.version}.tgz`
    return [{ ...source, name, description: 'npm', fetch: (path) => fetchWithNpm(source.npm, dirname(path)) }]
  }
  const { debian, upstream } = source
  const description = `a Debian mirror (pool/main/${debian})`
  const mirror: Origin = {
    ...source,
    name: basename(debian),
    description,
    fetch: (path) => fetchWithApt(source, path),
  }
  if (upstream === undefined) return [mirror]
  const { url } = upstream
  return [
    mirror,
    { ...upstream, name: basename(url), description: url, fetch: (path) => fetchUrl(url, path) },
  ]
}

/** Resolves to the reason of a failure. */
function fetchUrl(url: string, path: string): Promise<string | undefined> {
  const env = { NODE_USE_SYSTEM_CA: '1', NODE_USE_ENV_PROXY: '1', ...process.env }
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      ['--disable-sigusr1', '--eval', DOWNLOAD_SCRIPT, url, path],
      { env, windowsHide: true },
      (error, stdout) =>
        resolve(error === null ? undefined : stdout.trim() || 'the download was interrupted'),
    )
  })
}

/** Returns the reason of a failure. */
function fetchWithNpm({ name, version }: { name: string; version: string }, cwd: string): string | undefined {
  // A shell finds npm.cmd on Windows.
  const command = `npm pack --ignore-scripts --loglevel=error ${name}@${version}`
  const env = { NODE_USE_SYSTEM_CA: '1', ...process.env }
  const { status, stderr } = spawnSync(command, { cwd, env, shell: true, encoding: 'utf8' })
  return status === 0 ? undefined : stderr.trim()
}

/** Tries each of the user's mirrors. Needs no root. Returns the reason of a failure. */
function fetchWithApt(
  { debian, sha256 }: { debian: string; sha256: string },
  path: string,
): string | undefined {
  const run = (command: string, ...args: string[]) => spawnSync(command, args, { encoding: 'utf8' })
  const listed = run('apt-get', 'indextargets', '--format', '$(ORIGIN) $(REPO_URI)')
  let failure = listed.error === undefined ? 'apt knows no mirror; run apt-get update' : 'apt is missing'
  for (const line of new Set(listed.stdout?.split('\n'))) {
    const [origin, mirror] = line.split(' ')
    for (const component of { Debian: ['main'], Ubuntu: ['main', 'universe'] }[origin ?? ''] ?? []) {
      const url = `${mirror}pool/${component}/${debian}`
      const { status, stderr } = run(
        '/usr/lib/apt/apt-helper',
        'download-file',
        url,
        path,
        `SHA256:${sha256}`,
      )
      if (status === 0) return undefined
      failure = stderr.trim()
    }
  }
  return failure
}
