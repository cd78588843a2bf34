import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { waitForCondition } from '../e2e/mesh.ts'

const SCRIPT = fileURLToPath(new URL('machine.sh', import.meta.url))
const DISPLAY = `:${100 + (process.pid % 800)}`

/** `unshare` flags that isolate the test machine and kill all its processes when it stops. */
const ALONE = ['--mount', '--pid', '--fork', '--kill-child']

/** An isolated copy of this machine with a desktop and a tray, for installing and operating the app. */
export class DesktopTestMachine {
  /** A directory with the same path on the host and in the test machine. It contains the test user's `home`. */
  readonly shared = mkdtempSync(join(tmpdir(), 'askee-desktop-'))
  readonly #child: ChildProcess

  constructor() {
    this.#child = spawn('unshare', [...ALONE, 'bash', SCRIPT, DISPLAY, this.shared, 'sleep', 'infinity'], {
      stdio: ['ignore', 'inherit', 'inherit'],
      detached: true,
    })
  }

  /** Waits for the desktop session. Until it has started, `run` and `start` throw. */
  async waitUntilReady(): Promise<void> {
    await waitForCondition('the desktop', async () => {
      try {
        return this.run('xdotool', 'getdisplaygeometry') !== ''
      } catch {
        return false
      }
    })
  }

  /** Runs a command in the test machine and returns its output. Throws if the command fails. */
  run(...command: readonly string[]): string {
    return execFileSync('nsenter', this.#inside(command), {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'inherit'],
    })
  }

  /** Starts a command in the test machine without waiting for it. */
  start(...command: readonly string[]): ChildProcess {
    return spawn('nsenter', this.#inside(command), {
      stdio: ['ignore', 'inherit', 'inherit'],
      detached: true,
    })
  }

  /** Returns the ids of the test machine's processes whose command line matches, lowest first. */
  findProcesses(pattern: string): string[] {
    const { stdout } = spawnSync('nsenter', this.#inside(['pgrep', '-f', pattern]), { encoding: 'utf8' })
    return stdout.split('\n').filter(Boolean)
  }

  /** Waits for a visible window whose title matches, and returns its id. */
  async waitForWindow(title: string): Promise<string> {
    // Even with `--sync`, xdotool exits with BadWindow if any window closes during its search.
    const search = this.#inside(['xdotool', 'search', '--onlyvisible', '--limit', '1', '--name', title])
    let id = ''
    await waitForCondition(`the window ${title}`, async () => {
      id = spawnSync('nsenter', search, { encoding: 'utf8' }).stdout.trim()
      return id !== ''
    })
    return id
  }

  /** Saves a screenshot in the directory `ASKEE_SCREENSHOTS`, if that is set. */
  screenshot(name: string): void {
    const folder = process.env.ASKEE_SCREENSHOTS
    if (folder !== undefined)
      execFileSync('import', ['-window', 'root', join(folder, `${name}.png`)], {
        env: { ...process.env, DISPLAY },
      })
  }

  async stop(): Promise<void> {
    const { pid } = this.#child
    const gone = new Promise((resolve) => this.#child.once('exit', resolve))
    if (pid !== undefined) process.kill(-pid, 'SIGKILL')
    await gone
    rmSync(this.shared, { recursive: true, force: true })
  }

  /** Returns the `nsenter` arguments that run a command in the desktop session, with the session's environment. */
  #inside(command: readonly string[]): string[] {
    const session = execFileSync('pgrep', ['-g', String(this.#child.pid), '-f', '-x', 'sleep infinity'], {
      encoding: 'utf8',
    }).trim()
    const environment = readFileSync(`/proc/${session}/environ`, 'utf8')
      .split('\0')
      .filter((line) => /^(?:DBUS_|DISPLAY=|HOME=|LANG=|PATH=)/.test(line))
    return ['--target', session, '--mount', '--pid', '--root', 'env', '--chdir=/', ...environment, ...command]
  }
}
