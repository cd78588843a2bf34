import { existsSync, realpathSync } from 'node:fs'
import { copyFile, mkdir, readdir } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import type { InstallerDownload } from '@askee/agent/invitation-page'
import { AGENT_VERSION } from '@askee/agent/version'
import {
  describeInstallerName,
  INSTALLER_ENDINGS,
  type InstallerProperties,
  inspectInstaller,
} from '@askee/server/installers'
import { usageError } from '../../exit.ts'

const FOLDER = 'installers'

export const isUrl = (source: string): boolean => /^https:\/\//i.test(source)
const nameOf = (source: string): string =>
  basename(isUrl(source) ? (URL.parse(source)?.pathname ?? '') : source)

/** @throws AskeeError `cli/usage` unless `source` is a file or an https address with the extension of an installer */
export function assertValidInstallerSource(source: string): void {
  if (describeInstallerName(nameOf(source)) === undefined)
    throw usageError(
      `--installer ${source}: expected a name that ends in ${Object.keys(INSTALLER_ENDINGS).join(', ')}`,
    )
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
): Promise<(InstallerDownload & InstallerProperties)[]> {
  const all = sources ?? (await builtInstallers())
  for (const file of all.filter((source) => !isUrl(source))) {
    await mkdir(join(page, FOLDER), { recursive: true })
    await copyFile(file, join(page, FOLDER, basename(file)))
  }
  const stored = (await namesIn(join(page, FOLDER))).map(async (name) => ({
    name,
    href: `${FOLDER}/${encodeURIComponent(name)}`,
    properties: await inspectInstaller(join(page, FOLDER, name)),
  }))
  const linked = all
    .filter(isUrl)
    .map((href) => ({ name: nameOf(href), href, properties: describeInstallerName(nameOf(href)) }))
  return [...(await Promise.all(stored)), ...linked].flatMap(({ properties, ...file }) =>
    properties === undefined ? [] : [{ ...file, ...properties }],
  )
}

async function builtInstallers(): Promise<string[]> {
  // The program is apps/cli/bin/askee.js.
  const dist = resolve(realpathSync(process.argv[1] ?? '.'), '../../../../dist')
  const names = (await namesIn(dist)).filter(
    (name) => name.includes(AGENT_VERSION) && describeInstallerName(name) !== undefined,
  )
  return names.map((name) => join(dist, name))
}

async function namesIn(folder: string): Promise<string[]> {
  return existsSync(folder) ? (await readdir(folder)).sort() : []
}
