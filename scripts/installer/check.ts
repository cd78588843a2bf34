/**
 * `check.ts install|containment|simulate|self-test|remove`: checks this system's installer in `dist`, one step at a time, so that
 * a workflow can continue after a failure. It installs Askee on this machine, and needs only Node 26.
 * Further arguments go to `askee self-test`, such as `-- --no-sandbox` for the tests' old Electron.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, existsSync, globSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

type Command = readonly [program: string, ...args: string[]]

interface System {
  readonly askee: Command
  /** A path that exists while Askee is installed. */
  readonly installed: string
  /** The command that provides a desktop for the self-test. */
  readonly desktop?: readonly string[]
  /** The checks of the self-test that need a permission that only a person can give. */
  readonly excused?: readonly string[]
  install(): void
  remove(): void
}

const REMOVAL_TIMEOUT_S = 300
const APT: Command = ['sudo', 'DEBIAN_FRONTEND=noninteractive', 'apt-get', '--yes']
const PANEL =
  'openbox >&2 & dunst >&2 & trayer --edge top --align left --widthtype request --SetDockType false >&2 & "$@"'
const WINDOWS_FOLDER = join(process.env.LOCALAPPDATA ?? '', 'Programs/Askee')

const SYSTEMS: Partial<Record<NodeJS.Platform, System>> = {
  linux: {
    askee: ['/usr/bin/askee'],
    installed: '/usr/lib/askee',
    desktop: [
      ...['xvfb-run', '--auto-servernum', '--server-args=-screen 0 1280x800x24 -noreset'],
      ...['dbus-run-session', '--', 'sh', '-c', PANEL, 'desktop'],
    ],
    install: () => run(...APT, 'install', findFile('askee_*.deb'), findFile('askee-desktop_*.deb')),
    remove: () => run(...APT, 'purge', 'askee', 'askee-desktop'),
  },
  win32: {
    askee: [join(process.env.LOCALAPPDATA ?? '', 'Microsoft/WindowsApps/askee.exe')],
    installed: WINDOWS_FOLDER,
    install: () => run(findFile('*-x64-setup.exe'), '/S'),
    remove: () => run(join(WINDOWS_FOLDER, 'Uninstall.exe'), '/S'),
  },
  darwin: {
    askee: ['/Applications/Askee.app/Contents/Resources/bin/askee'],
    installed: '/Applications/Askee.app',
    excused: ['qr-code', 'notification'],
    install() {
      run('hdiutil', 'attach', findFile('*-arm64.dmg'))
      run('cp', '-R', '/Volumes/Askee/Askee.app', '/Applications')
    },
    remove: () => run('rm', '-R', '/Applications/Askee.app'),
  },
}

const STEPS: Readonly<Record<string, (system: System) => void | Promise<void>>> = {
  install: (system) => system.install(),
  containment({ askee }) {
    const report = capture([...askee, 'doctor', '--json'])
    process.stdout.write(report)
    const { tier, engine } = JSON.parse(report).executor
    if (tier !== 'contained' || engine !== 'wasmtime')
      throw new Error(`expected wasmtime in the tier contained, received ${engine} in the tier ${tier}`)
  },
  simulate: ({ askee }) => run(...askee, 'simulate', '--nodes', '3', '--workload', 'primes'),
  'self-test'({ askee, desktop = [], excused = [] }) {
    const report = capture([
      ...desktop,
      ...askee,
      'self-test',
      '--output',
      'reports',
      '--json',
      ...process.argv.slice(3),
    ])
    writeFileSync('self-test.json', report)
    const checks: Record<'name' | 'status' | 'detail', string>[] = JSON.parse(report).checks
    const summary = checks.map(({ name, status, detail }) => `- ${status}: ${name}: ${detail}\n`).join('')
    process.stdout.write(summary)
    if (process.env.GITHUB_STEP_SUMMARY) appendFileSync(process.env.GITHUB_STEP_SUMMARY, summary)
    const failed = checks.filter(({ name, status }) => status !== 'passed' && !excused.includes(name))
    if (failed.length > 0) throw new Error(`not passed: ${failed.map(({ name }) => name).join(', ')}`)
  },
  async remove(system) {
    system.remove()
    // The Windows uninstaller continues in a copy of itself.
    for (let seconds = 0; existsSync(system.installed); seconds++) {
      if (seconds === REMOVAL_TIMEOUT_S) throw new Error(`${system.installed} was not removed`)
      await sleep(1000)
    }
  },
}

const [step, system] = [STEPS[process.argv[2] ?? ''], SYSTEMS[process.platform]]
if (step === undefined || system === undefined)
  throw new Error(`expected one of ${Object.keys(STEPS).join(', ')}, on Linux, Windows or macOS`)
await step(system)

function findFile(pattern: string): string {
  const [file, ...others] = globSync(`dist/${pattern}`)
  if (file === undefined || others.length > 0) throw new Error(`expected exactly one file dist/${pattern}`)
  return resolve(file)
}

function run(program: string, ...args: readonly string[]): void {
  execFileSync(program, args, { stdio: 'inherit' })
}

/** Returns a command's output whatever its exit code, because a report is judged by its content. */
function capture([program = '', ...args]: readonly string[]): string {
  const { stdout, status, error } = spawnSync(program, args, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  if (!stdout) throw error ?? new Error(`${program} printed no report, and exited with ${status}`)
  return stdout
}
