/**
 * `npm run app`: runs the app from this checkout in Electron. If Electron is unavailable or cannot start, the window opens in
 * the browser. Arguments such as an invitation link are passed on to the app.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { errorText } from '@askee/core'
import { USAGE_EXIT_CODE } from '../src/options.ts'
import { getElectronBuild } from './electron.ts'

type Exit = [code: number | null, signal: NodeJS.Signals | null]

const STOP_SIGNALS: readonly unknown[] = ['SIGINT', 'SIGTERM', 'SIGHUP']
const REMEDY =
  process.platform === 'linux'
    ? 'Electron needs a display, its libraries, and a permission for its sandbox that Ubuntu gives only to installed programs. To get the tray, install the packages:\n  npm run installer -- linux && sudo apt install ./dist/askee*.deb'
    : 'To get the tray, install the app: see installers/README.md.'

const askee = [process.execPath, fileURLToPath(new URL('../../cli/bin/askee.js', import.meta.url))]
const build = fileURLToPath(new URL('../build/', import.meta.url))

process.exitCode = (await runInElectron().catch(reportFailedStart)) ?? (await openInBrowser())

/** Returns the app's exit code, or undefined if Electron could not be downloaded. Throws if it does not start. */
async function runInElectron(): Promise<number | undefined> {
  const electron = await getElectronBuild(process)
  if (electron === undefined) return undefined
  process.stderr.write(`Askee opens in ${electron.program}\n`)
  // Chromium refuses to run as root with its sandbox.
  const flags = process.getuid?.() === 0 ? ['--no-sandbox'] : []
  const [code, signal] = await run(electron.program, ...flags, build)
  if (code === 0 || code === USAGE_EXIT_CODE || STOP_SIGNALS.includes(signal)) return code ?? 1
  throw new Error(`it ended with ${signal ?? `code ${code}`}`)
}

function reportFailedStart(error: unknown): undefined {
  process.stderr.write(`Electron could not start: ${errorText(error)}.\n${REMEDY}\n`)
}

async function openInBrowser(): Promise<number> {
  process.stderr.write('Askee opens in your browser\n')
  const [code] = await run(process.execPath, '--disable-sigusr1', `${build}launcher.js`)
  return code ?? 1
}

function run(file: string, ...args: readonly string[]): Promise<Exit> {
  const env = { ...process.env, ASKEE_COMMAND: JSON.stringify(askee) }
  return once(
    spawn(file, [...args, ...process.argv.slice(2)], { stdio: 'inherit', env }),
    'exit',
  ) as Promise<Exit>
}
