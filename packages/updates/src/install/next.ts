import { exec } from 'node:child_process'
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { AskeeError, assertDiskSpace, parse, renameWithRetrySync, syncFiles } from '@askee/core'
import { z } from 'zod'
import { copyData, copyTree, restoreData } from './data-copy.ts'
import { removeOldVersions, replaceFolder } from './replace-folder.ts'
import { tryAgent, tryCopyOfData, tryWithoutData } from './trial.ts'

/** The folders of an update. They are siblings, so that switching versions is a rename. */
export interface VersionFolders {
  /** The folder of the currently installed package. */
  readonly installed: string
  /** The folder that holds the verified new version until that version is activated. */
  readonly next: string
  readonly before: string
}

/** @param command folder of `apps/cli` in an installed package */
export function resolveVersionFolders(command: string): VersionFolders {
  const installed = join(command, '../../..')
  const beside = (name: string): string => join(dirname(installed), name)
  return { installed, next: beside('.askee-next'), before: beside('.askee-before') }
}

/**
 * Unpacks a verified package into the folder `next`. The installed package is not changed.
 * @throws AskeeError `update/does-not-run` if the new version does not start on this machine, `update/not-fetched` if npm
 * cannot download its dependencies
 */
export async function stageNextVersion(
  { installed, next }: VersionFolders,
  file: string,
  version: string,
): Promise<void> {
  const pins = (folder: string): string => {
    const path = join(folder, 'npm-shrinkwrap.json')
    if (!existsSync(path)) return ''
    const { '': _, ...packages } = JSON.parse(readFileSync(path, 'utf8')).packages
    return JSON.stringify(packages)
  }
  // Unpack under another name, so that an interrupted update never leaves a partial version at `next`.
  const draft = `${next}-draft`
  for (const old of [draft, next]) rmSync(old, { recursive: true, force: true })
  // The next version is about as large as the installed one.
  assertDiskSpace(dirname(draft), folderBytes(installed))
  mkdirSync(draft)
  try {
    const { extract } = await import('tar')
    await extract({ file, cwd: draft, strip: 1, strict: true, preserveOwner: false })
    // The dependencies (Node, keychain, WebRTC) are copied if unchanged, and otherwise fetched by their digests.
    const dependencies = join(installed, 'node_modules')
    if (pins(draft) === pins(installed) && existsSync(dependencies))
      copyTree(dependencies, join(draft, 'node_modules'))
    else await fetchDependencies(draft, version)
    await tryWithoutData(draft, version)
    await syncFiles([draft])
    renameWithRetrySync(draft, next)
  } catch (error) {
    rmSync(draft, { recursive: true, force: true })
    throw error
  }
}

function folderBytes(folder: string): number {
  return (existsSync(folder) ? readdirSync(folder, { recursive: true, withFileTypes: true }) : [])
    .filter((entry) => entry.isFile())
    .reduce((sum, { parentPath, name }) => sum + lstatSync(join(parentPath, name)).size, 0)
}

async function fetchDependencies(draft: string, version: string): Promise<void> {
  const command =
    'npm ci --omit=dev --ignore-scripts --prefer-offline --no-audit --no-fund --no-update-notifier'
  const env = { NODE_USE_SYSTEM_CA: '1', ...process.env }
  try {
    // Through a shell, because on Windows npm is a batch file.
    await promisify(exec)(command, { cwd: draft, env, windowsHide: true })
  } catch (cause) {
    const { stderr = '', message } = cause as { stderr?: string; message: string }
    const why = /^npm error (?!code|errno|syscall)(.+)/m.exec(stderr)?.[1] ?? message
    const text = `npm could not fetch the Node runtime and the libraries that version ${version} needs (${why.slice(0, 300)}). Check your connection, then repeat the command. Nothing was changed.`
    throw new AskeeError('update/not-fetched', text, {}, { cause })
  }
}

/**
 * Installs the next version while no agent runs. The caller holds the lock of the data directory.
 * @param data the data that the next version must be able to open; null skips that trial
 * @throws AskeeError `update/does-not-run`; the installed version and the data are unchanged
 */
export async function activateWithoutAgent(
  { installed, next, before }: VersionFolders,
  data: string | null,
): Promise<void> {
  try {
    if (data !== null) await tryCopyOfData(next, data, ['agent', '--data', data])
    replaceFolder(installed, next, before)
    removeOldVersions(before)
  } finally {
    rmSync(next, { recursive: true, force: true })
  }
}

/**
 * Installs the next version for an agent that has just stopped. The previous version is deleted only after the next one has run
 * with the agent's own data and options.
 * @param args the agent's command line
 * @throws AskeeError `update/does-not-run`; the previous version is installed again and can open the data
 */
export async function activateNextVersion(
  { installed, next, before }: VersionFolders,
  data: string,
  args: readonly string[],
): Promise<void> {
  const { lockDirectory } = await import('@askee/store')
  const snapshot = join(data, 'updates/before')
  const cleanUp = (): void => {
    for (const path of [next, snapshot]) rmSync(path, { recursive: true, force: true })
  }
  let previous: string
  try {
    await tryCopyOfData(next, data, args)
    copyData(data, snapshot)
    await syncFiles([snapshot])
    // Before the start, so that a power failure cannot leave migrated data with the previous version.
    previous = replaceFolder(installed, next, before)
  } catch (error) {
    cleanUp()
    throw error
  }
  const [trial] = await Promise.allSettled([tryAgent(installed, args)])
  if (trial.status === 'rejected') {
    replaceFolder(installed, previous, before)
    // Data that still opens is kept, because witnesses may have seen the log entries that the failed start added.
    await tryCopyOfData(installed, data, args).catch(() => {
      const release = lockDirectory(data)
      try {
        restoreData(snapshot, data)
      } finally {
        release()
      }
    })
  }
  cleanUp()
  removeOldVersions(before)
  if (trial.status === 'rejected') throw trial.reason
}

const failureSchema = z.strictObject({ message: z.string().max(2000) })

/** The file in which an agent reports a failed update to the command that requested it. */
export const updateFailureReportFile = {
  path: (data: string): string => join(data, 'updates/failure.json'),
  write(data: string, error: unknown): void {
    const message = (error as Error).message.slice(0, 2000)
    writeFileSync(updateFailureReportFile.path(data), JSON.stringify({ message }))
  },
  forget: (data: string): void => rmSync(updateFailureReportFile.path(data), { force: true }),
  /** Returns the last update's error, if any. The file remains until the next attempt, for the dashboard to show. */
  read(data: string): AskeeError | undefined {
    const path = updateFailureReportFile.path(data)
    if (!existsSync(path)) return undefined
    const { message } = parse(JSON.parse(readFileSync(path, 'utf8')), failureSchema)
    return new AskeeError('update/does-not-run', message)
  },
}
