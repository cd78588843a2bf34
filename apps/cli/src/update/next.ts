import { exec, execFile } from 'node:child_process'
import {
  constants,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { promisify } from 'node:util'
import { AskeeError, parse } from '@askee/core'
import { z } from 'zod'
import { nodePackage } from '../../bin/node-package.js'
import { replaceFolder } from './replace-folder.ts'

const run = promisify(execFile)

/** How long a new version may take to print its version number or to open the data. Opening may migrate large databases. */
const TRIAL_MS = 300_000
/**
 * Matches the data directory entries that are not copied for the trial run. In `blocks` and `results` only the `key-check`
 * files are copied, so that the trial run can verify the encryption keys of these stores.
 */
const NOT_COPIED =
  /^(?:blocks|results)\/(?!key-check$)|^(?:compiled|kept|drill|updates|lock|control\.sock)(?:\/|$)/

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
  mkdirSync(draft)
  try {
    const { extract } = await import('tar')
    await extract({ file, cwd: draft, strip: 1, strict: true, preserveOwner: false })
    // The dependencies (Node, keychain, WebRTC) are copied if unchanged, and otherwise fetched by their digests.
    const dependencies = join(installed, 'node_modules')
    if (pins(draft) === pins(installed) && existsSync(dependencies))
      copy(dependencies, join(draft, 'node_modules'))
    else await fetchDependencies(draft, version)
    const reported = await runNext(draft, ['--version'])
    if (reported.trim() !== version) throw doesNotRun(`it reports version ${reported.trim()}`)
    renameSync(draft, next)
  } catch (error) {
    rmSync(draft, { recursive: true, force: true })
    throw error
  }
}

async function fetchDependencies(draft: string, version: string): Promise<void> {
  const command =
    'npm ci --omit=dev --ignore-scripts --prefer-offline --no-audit --no-fund --no-update-notifier'
  try {
    // Through a shell, because on Windows npm is a batch file.
    await promisify(exec)(command, { cwd: draft, windowsHide: true })
  } catch (cause) {
    const { stderr = '', message } = cause as { stderr?: string; message: string }
    const why = /^npm error (?!code|errno|syscall)(.+)/m.exec(stderr)?.[1] ?? message
    const text = `npm could not fetch the Node runtime and the libraries that version ${version} needs (${why.slice(0, 300)}). Check your connection, then repeat the command. Nothing was changed.`
    throw new AskeeError('update/not-fetched', text, {}, { cause })
  }
}

/**
 * Replaces the installed version with the next one, after a trial run on a copy of the data. The caller ensures that no
 * agent uses the data directory.
 * @param args the arguments of `askee agent`; null skips the trial run
 * @throws AskeeError `update/does-not-run`; the installed version and the data are unchanged
 */
export async function activateNextVersion(
  { installed, next, before }: VersionFolders,
  data: string,
  args: readonly string[] | null,
): Promise<void> {
  if (args !== null) {
    const trial = join(data, 'updates/trial')
    rmSync(trial, { recursive: true, force: true })
    try {
      // Entry by entry, because Node refuses to copy a folder into itself.
      for (const name of readdirSync(data).filter((entry) => existsSync(join(data, entry)))) {
        const isWanted = (path: string): boolean => !NOT_COPIED.test(join(name, path).replaceAll(sep, '/'))
        // Through a copied symbolic link, the trial would upgrade the real data.
        copy(realpathSync(join(data, name)), join(trial, name), isWanted)
      }
      await runNext(next, ['agent', ...args, '--try', trial])
    } catch (error) {
      rmSync(next, { recursive: true, force: true })
      throw error
    } finally {
      rmSync(trial, { recursive: true, force: true })
    }
  }
  replaceFolder(installed, next, before)
}

function copy(from: string, to: string, isWanted: (path: string) => boolean = () => true): void {
  cpSync(from, to, {
    recursive: true,
    verbatimSymlinks: true,
    mode: constants.COPYFILE_FICLONE,
    filter: (path) => isWanted(relative(from, path)),
  })
}

async function runNext(next: string, args: readonly string[]): Promise<string> {
  try {
    const [file = '', ...first] = commandOf(next)
    const { stdout } = await run(file, [...first, ...args], { timeout: TRIAL_MS, windowsHide: true })
    return stdout
  } catch (error) {
    const { stderr = '', message } = error as { stderr?: string; message: string }
    throw doesNotRun(stderr.split('\n').find((line) => /^askee: |Error: /.test(line)) ?? message)
  }
}

/** Returns the command line that runs the package in `folder` with the Node version that it bundles. */
function commandOf(folder: string): readonly string[] {
  const script = join(folder, 'lib/apps/cli/bin/askee.js')
  if (process.platform !== 'win32') return [script]
  const { name, program } = nodePackage(process.platform, process.arch)
  const node = join(folder, 'node_modules', name, program)
  return [existsSync(node) ? node : process.execPath, script]
}

function doesNotRun(why: string): AskeeError {
  const message = `The new version does not run here, so the previous one stays: ${why.slice(0, 500)}`
  return new AskeeError('update/does-not-run', message)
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
