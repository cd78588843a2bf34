/** Downloads Debian packages into the build folder. Needs no root and leaves the system's apt state unchanged. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'

/** Holds all downloads and builds. Git ignores it; delete it to start again. */
export const BUILD_FOLDER = join(import.meta.dirname, 'build')

const APT_FOLDER = join(BUILD_FOLDER, 'apt')
const SOURCE_LIST = join(APT_FOLDER, 'sources.list')
const APT_OPTIONS = [
  `Dir::Etc::SourceList=${SOURCE_LIST}`,
  `Dir::Etc::SourceParts=${join(APT_FOLDER, 'parts')}`,
  `Dir::State::Lists=${join(APT_FOLDER, 'lists')}`,
  `Dir::Cache=${join(APT_FOLDER, 'cache')}`,
].flatMap((option) => ['-o', option])

/**
 * Runs a build tool and returns its standard output.
 * @throws Error with the command and its standard error
 */
export async function runTool(command: string, args: readonly string[], cwd: string): Promise<string> {
  return (await promisify(execFile)(command, args, { cwd, maxBuffer: 1 << 26 })).stdout
}

/** Returns the folder with a source package's files, with Debian's patches applied. */
export function sourcePackage(name: string): Promise<string> {
  return cachedPackage(name, async (scratch) => {
    await updateSourceIndex()
    await runTool('apt-get', [...APT_OPTIONS, 'source', '--download-only', '--only-source', name], scratch)
    await runTool('dpkg-source', ['--extract', await fileEndingIn(scratch, '.dsc'), 'files'], scratch)
  })
}

/** Returns the folder with a binary package's files. The package is not installed. */
export function binaryPackage(name: string): Promise<string> {
  return cachedPackage(name, async (scratch) => {
    await runTool('apt-get', ['download', name], scratch)
    await runTool('dpkg-deb', ['--extract', await fileEndingIn(scratch, '.deb'), 'files'], scratch)
  })
}

/** `extract` creates `files` in a scratch folder, so an interrupted download never looks complete. */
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

/** Builds a `deb-src` list from the distribution's repositories that this machine uses, and fetches their indexes. */
async function updateSourceIndex(): Promise<void> {
  for (const name of ['parts', 'lists/partial', 'cache'])
    await mkdir(join(APT_FOLDER, name), { recursive: true })
  const format = '$(ORIGIN) $(REPO_URI) $(RELEASE) $(COMPONENT)'
  const targets = await runTool('apt-get', ['indextargets', '--format', format], APT_FOLDER)
  const lines = targets.split('\n').flatMap((target) => {
    const [, origin, repository] = /^(Debian|Ubuntu) (\S+ \S+ (?:main|universe))$/.exec(target) ?? []
    if (origin === undefined) return []
    const keyring = `/usr/share/keyrings/${origin.toLowerCase()}-archive-keyring.gpg`
    return [`deb-src [signed-by=${keyring}] ${repository}\n`]
  })
  if (lines.length === 0) throw new Error('apt knows no Debian or Ubuntu repository: run apt-get update')
  await writeFile(SOURCE_LIST, [...new Set(lines)].join(''))
  await runTool('apt-get', [...APT_OPTIONS, 'update'], APT_FOLDER)
}

async function fileEndingIn(folder: string, suffix: string): Promise<string> {
  const name = (await readdir(folder)).find((file) => file.endsWith(suffix))
  if (name === undefined) throw new Error(`expected apt-get to download a ${suffix} file`)
  return name
}
