import { execFile } from 'node:child_process'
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
import { dirname, join, relative } from 'node:path'
import { promisify } from 'node:util'
import { AskeeError, parse } from '@askee/core'
import { z } from 'zod'

const run = promisify(execFile)

/** So long a version may take to say its number, or to open the data: copies of large databases are upgraded. */
const TRIAL_MS = 300_000
/** Large, or of no use to a trial. Of the first two a file says whether their key is the right one. */
const NOT_COPIED =
  /^(?:blocks|results)\/(?!key-check$)|^(?:compiled|kept|drill|updates|lock|control\.sock)(?:\/|$)/

/** Where the versions stand: side by side, so that one takes the place of the other in a moment. */
export interface Places {
  /** The package as npm installed it. */
  readonly installed: string
  /** The verified next one, until it is put in place. */
  readonly next: string
  readonly before: string
}

/** @param command folder of `apps/cli` in an installed package */
export function placesOf(command: string): Places {
  const installed = join(command, '../../..')
  const beside = (name: string): string => join(dirname(installed), name)
  return { installed, next: beside('.askee-next'), before: beside('.askee-before') }
}

/**
 * Unpacks a verified package beside the installed one, which stays as it is.
 * @throws AskeeError `update/does-not-run` when the new one does not start on this machine, `update/not-fetched`
 */
export async function prepareNext({ installed, next }: Places, file: string, version: string): Promise<void> {
  const pins = (folder: string): string => {
    const path = join(folder, 'npm-shrinkwrap.json')
    if (!existsSync(path)) return ''
    const { '': _, ...packages } = JSON.parse(readFileSync(path, 'utf8')).packages
    return JSON.stringify(packages)
  }
  // Half of a version is never taken for one, whatever interrupts this.
  const draft = `${next}-draft`
  for (const old of [draft, next]) rmSync(old, { recursive: true, force: true })
  mkdirSync(draft)
  try {
    await run('tar', ['-xzf', file, '-C', draft, '--strip-components=1'])
    // Node, the keychain and WebRTC: the same as now, or fetched by their digests.
    const dependencies = join(installed, 'node_modules')
    if (pins(draft) === pins(installed) && existsSync(dependencies))
      copy(dependencies, join(draft, 'node_modules'))
    else await fetchDependencies(draft, version)
    const said = await runNext(draft, ['--version'])
    if (said.trim() !== version) throw doesNotRun(`it reports version ${said.trim()}`)
    renameSync(draft, next)
  } catch (error) {
    rmSync(draft, { recursive: true, force: true })
    throw error
  }
}

async function fetchDependencies(draft: string, version: string): Promise<void> {
  const quiet = ['--no-audit', '--no-fund', '--no-update-notifier']
  try {
    await run('npm', ['ci', '--omit=dev', '--ignore-scripts', '--prefer-offline', ...quiet], { cwd: draft })
  } catch (cause) {
    const { stderr = '', message } = cause as { stderr?: string; message: string }
    const why = /^npm error (?!code|errno|syscall)(.+)/m.exec(stderr)?.[1] ?? message
    throw new AskeeError(
      'update/not-fetched',
      `npm could not fetch the Node runtime and the libraries that version ${version} needs (${why.slice(0, 300)}). Check your connection, then repeat the command. Nothing was changed.`,
      {},
      { cause },
    )
  }
}

/**
 * Puts the next version in place, if it can go on with the data. Nobody else has the data directory meanwhile.
 * @param args of `askee agent`, as the agent was started; null where nobody knows, or there are no data to try
 * @throws AskeeError `update/does-not-run`; the installed version and the data are as before
 */
export async function putNextInPlace(
  places: Places,
  data: string,
  args: readonly string[] | null,
): Promise<void> {
  const { installed, next, before } = places
  if (args !== null) {
    const trial = join(data, 'updates/trial')
    rmSync(trial, { recursive: true, force: true })
    try {
      // One by one: Node copies no folder into itself.
      for (const name of readdirSync(data).filter((entry) => existsSync(join(data, entry)))) {
        // Through a copied symbolic link, the trial would upgrade the real data.
        copy(realpathSync(join(data, name)), join(trial, name), (path) => !NOT_COPIED.test(join(name, path)))
      }
      await runNext(next, ['agent', ...args, '--try', trial])
    } catch (error) {
      rmSync(next, { recursive: true, force: true })
      throw error
    } finally {
      rmSync(trial, { recursive: true, force: true })
    }
  }
  rmSync(before, { recursive: true, force: true })
  renameSync(installed, before)
  try {
    renameSync(next, installed)
  } catch (error) {
    renameSync(before, installed)
    throw error
  }
  rmSync(before, { recursive: true, force: true })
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
    const { stdout } = await run(join(next, 'lib/apps/cli/bin/askee.js'), args, { timeout: TRIAL_MS })
    return stdout
  } catch (error) {
    const { stderr = '', message } = error as { stderr?: string; message: string }
    const lines = stderr.split('\n')
    throw doesNotRun(lines.find((line) => /^askee: |Error: /.test(line)) ?? message)
  }
}

function doesNotRun(why: string): AskeeError {
  return new AskeeError(
    'update/does-not-run',
    `The new version does not run here, so the previous one stays: ${why.slice(0, 500)}`,
  )
}

const failureSchema = z.strictObject({ message: z.string().max(2000) })

/** What an agent that went on in the version before says to who asked for the new one. */
export const failure = {
  path: (data: string): string => join(data, 'updates/failure.json'),
  write(data: string, error: unknown): void {
    writeFileSync(failure.path(data), JSON.stringify({ message: (error as Error).message.slice(0, 2000) }))
  },
  forget: (data: string): void => rmSync(failure.path(data), { force: true }),
  /** Undefined where there was none. It stays for the window until the next attempt. */
  read(data: string): AskeeError | undefined {
    if (!existsSync(failure.path(data))) return undefined
    const { message } = parse(JSON.parse(readFileSync(failure.path(data), 'utf8')), failureSchema)
    return new AskeeError('update/does-not-run', message)
  },
}
