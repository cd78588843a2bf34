import { existsSync, realpathSync } from 'node:fs'
import { copyFile, mkdir, readdir } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { AGENT_VERSION } from '@askee/agent/version'
import { usageError } from '../../exit.ts'

/** An installer that the invitation page offers. If `system` is `node`, it is the npm package, which runs on every OS. */
export interface InstallerDownload {
  readonly system: 'windows' | 'mac' | 'linux' | 'node'
  readonly name: string
  readonly href: string
}

const FOLDER = 'installers'
const SYSTEMS: Readonly<Record<string, InstallerDownload['system']>> = {
  '.exe': 'windows',
  '.msi': 'windows',
  '.dmg': 'mac',
  '.pkg': 'mac',
  '.app.tar.gz': 'mac',
  '.deb': 'linux',
  '.rpm': 'linux',
  '.tgz': 'node',
}

export const isUrl = (source: string): boolean => /^https:\/\//i.test(source)
const nameOf = (source: string): string =>
  basename(isUrl(source) ? (URL.parse(source)?.pathname ?? '') : source)
const systemOf = (name: string): InstallerDownload['system'] | undefined =>
  Object.entries(SYSTEMS).find(([ending]) => name.toLowerCase().endsWith(ending))?.[1]

/** @throws AskeeError `cli/usage` unless `source` is a file or an https address with the extension of an installer */
export function assertValidInstallerSource(source: string): void {
  if (systemOf(nameOf(source)) === undefined)
    throw usageError(`--installer ${source}: expected a name that ends in ${Object.keys(SYSTEMS).join(', ')}`)
  if (!isUrl(source) && !existsSync(source))
    throw usageError(`--installer ${source}: expected a file or an https address`)
}

/**
 * Copies installer files into the page's folder. Returns all installers in that folder, followed by those given as URLs.
 * @param sources files and https addresses. Default: the installers of this version that were built in this checkout
 */
export async function collectInstallers(
  page: string,
  sources?: readonly string[],
): Promise<InstallerDownload[]> {
  const all = sources ?? (await builtInstallers())
  for (const file of all.filter((source) => !isUrl(source))) {
    await mkdir(join(page, FOLDER), { recursive: true })
    await copyFile(file, join(page, FOLDER, basename(file)))
  }
  const stored = await namesIn(join(page, FOLDER))
  return [
    ...stored.map((name) => ({ name, href: `${FOLDER}/${encodeURIComponent(name)}` })),
    ...all.filter(isUrl).map((href) => ({ name: nameOf(href), href })),
  ].flatMap((installer) => {
    const system = systemOf(installer.name)
    return system === undefined ? [] : [{ system, ...installer }]
  })
}

async function builtInstallers(): Promise<string[]> {
  // The program is apps/cli/bin/askee.js.
  const dist = resolve(realpathSync(process.argv[1] ?? '.'), '../../../../dist')
  const names = (await namesIn(dist)).filter(
    (name) => name.includes(AGENT_VERSION) && systemOf(name) !== undefined,
  )
  return names.map((name) => join(dist, name))
}

async function namesIn(folder: string): Promise<string[]> {
  return existsSync(folder) ? (await readdir(folder)).sort() : []
}
