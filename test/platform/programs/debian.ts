/** Downloads Debian packages into the build folder. Needs no root and leaves the system's apt state unchanged. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'

/** Holds all downloads and builds. Git ignores it; delete it to start again. */
export const BUILD_FOLDER = join(import.meta.dirname, 'build')

export interface SourcePackage {
  readonly name: string
  /** A Debian release other than this machine's. */
  readonly release?: string
  /** Whether to use only the upstream archive, without Debian's patches. */
  readonly isUpstream?: boolean
}

/**
 * Runs a build tool and returns its standard output.
 * @throws Error with the command and its standard error
 */
export async function runTool(
  command: string,
  args: readonly string[],
  cwd: string,
  env = process.env,
): Promise<string> {
  return (await promisify(execFile)(command, args, { cwd, env, maxBuffer: 1 << 26 })).stdout
}

/** apt's options for each release whose index this process has fetched. */
const indexOptions = new Map<string | undefined, string[]>()

/** Returns the folder with a source package's files. */
export function downloadSourcePackage({ name, release, isUpstream }: SourcePackage): Promise<string> {
  return cachedPackage(name, async (scratch) => {
    const options = indexOptions.get(release) ?? (await updateSourceIndex(release))
    indexOptions.set(release, options)
    const download = [...options, 'source', '--download-only', '--only-source', name]
    if (isUpstream) {
      await runTool('apt-get', [...download, '--tar-only'], scratch)
      await mkdir(join(scratch, 'files'))
      await runTool(
        'tar',
        ['-xf', await fileEndingIn(scratch, '.gz'), '-C', 'files', '--strip-components=1'],
        scratch,
      )
    } else {
      await runTool('apt-get', download, scratch)
      await runTool('dpkg-source', ['--extract', await fileEndingIn(scratch, '.dsc'), 'files'], scratch)
    }
  })
}

/** Returns the folder with a binary package's files. The package is not installed. */
export function downloadBinaryPackage(name: string): Promise<string> {
  return cachedPackage(`${name}.deb`, async (scratch) => {
    await runTool('apt-get', ['download', name], scratch)
    await runTool('dpkg-deb', ['--extract', await fileEndingIn(scratch, '.deb'), 'files'], scratch)
  })
}

/**
 * Returns the folder in which a package is cached. If the package is not cached yet, calls `extract`, which must unpack the
 * package into the subfolder `files` of `scratch`.
 */
async function cachedPackage(name: string, extract: (scratch: string) => Promise<void>): Promise<string> {
  const folder = join(BUILD_FOLDER, 'packages', name)
  if (existsSync(folder)) return folder
  await mkdir(join(BUILD_FOLDER, 'packages'), { recursive: true })
  const scratch = await mkdtemp(`${folder}-`)
  try {
    await extract(scratch)
    await rename(join(scratch, 'files'), folder)
  } finally {
    await rm(scratch, { recursive: true })
  }
  return folder
}

/**
 * Builds a `deb-src` list from the distribution's repositories that this machine uses, and fetches their indexes.
 * Returns the options that make apt use them.
 */
async function updateSourceIndex(release: string | undefined): Promise<string[]> {
  const folder = join(BUILD_FOLDER, 'apt', release ?? '')
  const sourceList = join(folder, 'sources.list')
  const options = [
    `Dir::Etc::SourceList=${sourceList}`,
    `Dir::Etc::SourceParts=${join(folder, 'parts')}`,
    `Dir::State::Lists=${join(folder, 'lists')}`,
    `Dir::Cache=${join(folder, 'cache')}`,
  ].flatMap((option) => ['-o', option])
  for (const name of ['parts', 'lists/partial', 'cache']) await mkdir(join(folder, name), { recursive: true })
  const format = '$(ORIGIN) $(REPO_URI) $(RELEASE) $(COMPONENT)'
  const targets = await runTool('apt-get', ['indextargets', '--format', format], folder)
  const lines = targets.split('\n').flatMap((target) => {
    const [, origin, repository] = /^(Debian|Ubuntu) (\S+ \S+ (?:main|universe))$/.exec(target) ?? []
    if (origin === undefined) return []
    // Updates and security fixes have a dash in their name.
    if (release !== undefined && /-\w+ \w+$/.test(target)) return []
    const line = release === undefined ? repository : repository?.replace(/ \S+ /, ` ${release} `)
    const keyring = `/usr/share/keyrings/${origin.toLowerCase()}-archive-keyring.gpg`
    return [`deb-src [signed-by=${keyring}] ${line}\n`]
  })
  if (lines.length === 0) throw new Error('apt knows no Debian or Ubuntu repository: run apt-get update')
  await writeFile(sourceList, [...new Set(lines)].join(''))
  await runTool('apt-get', [...options, 'update'], folder)
  return options
}

async function fileEndingIn(folder: string, suffix: string): Promise<string> {
  const name = (await readdir(folder)).find((file) => file.endsWith(suffix))
  if (name === undefined) throw new Error(`expected apt-get to download a ${suffix} file`)
  return name
}
