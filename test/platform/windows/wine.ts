import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'

/**
 * The directory that Wine presents as drive W:. It is kept between runs. Tests avoid drive Z:, because programs would find
 * Linux's /proc and /dev there.
 */
export const WINE_DRIVE_DIRECTORY =
  process.env.ASKEE_WINE_DIR ?? join(tmpdir(), `askee-wine-${process.getuid?.()}`)
/** The folder with Node and npm for Windows. It is on Wine's PATH. */
export const NODE_FOLDER = join(WINE_DRIVE_DIRECTORY, 'nodejs')
const PREFIX = join(WINE_DRIVE_DIRECTORY, 'prefix')
/** The Windows user name. It has a space and a non-ASCII letter, as many real ones do. */
const USER = 'Zoë Test'
export const WINDOWS_NODE_EXECUTABLE = toWindowsPath(join(NODE_FOLDER, 'node.exe'))
export const WINDOWS_HOME = join(PREFIX, 'drive_c/users', USER)

/** C source of the Windows function `ProcessPrng`. Programs built with Rust 1.78 or newer need it, but Wine 8 lacks it. */
const PROCESS_PRNG = `char SystemFunction036(void *, unsigned long);
__declspec(dllexport) int ProcessPrng(void *to, unsigned long long size) { return SystemFunction036(to, size); }`
/** Registry entries for Windows' standard fonts, without which Chromium exits. */
const FONTS = String.raw`REGEDIT4

[HKEY_LOCAL_MACHINE\Software\Microsoft\Windows NT\CurrentVersion\Fonts]
"Tahoma (TrueType)"="tahoma.ttf"
"Tahoma Bold (TrueType)"="tahomabd.ttf"

[HKEY_CURRENT_USER\Software\Wine\Fonts\Replacements]
"Arial"="Tahoma"
"Segoe UI"="Tahoma"
`

export interface RunOptions {
  readonly cwd?: string
  readonly env?: Readonly<Record<string, string>>
}

export interface ProcessOutput {
  readonly status: number | null
  readonly stdout: string
  readonly stderr: string
}

/** A running Windows program. */
export interface WindowsProcess {
  readonly child: ChildProcess
  /** Returns the program's output so far. */
  output(): ProcessOutput
  readonly exited: Promise<ProcessOutput>
}

/** The Windows path of a file below {@link WINE_DRIVE_DIRECTORY}. */
export function toWindowsPath(path: string): string {
  const onC = relative(join(PREFIX, 'drive_c'), path)
  return (onC.startsWith('..') ? `W:/${relative(WINE_DRIVE_DIRECTORY, path)}` : `C:/${onC}`).replaceAll(
    '/',
    '\\',
  )
}

/** Starts a Windows program. Its standard streams are files, because Node under Wine cannot use Unix pipes. */
export function startInWine(
  command: readonly string[],
  { cwd = WINE_DRIVE_DIRECTORY, env }: RunOptions = {},
): WindowsProcess {
  const folder = mkdtempSync(join(WINE_DRIVE_DIRECTORY, 'streams/run-'))
  const [stdin = '', stdout = '', stderr = ''] = ['in', 'out', 'err'].map((name) => join(folder, name))
  writeFileSync(stdin, '')
  const stdio = [openSync(stdin, 'r'), openSync(stdout, 'a'), openSync(stderr, 'a')]
  const child = spawn('wine', command, { cwd, stdio, env: { ...environment(), ...env } })
  for (const descriptor of stdio) closeSync(descriptor)
  const output = () => ({
    status: child.exitCode,
    stdout: readFileSync(stdout, 'utf8'),
    stderr: readFileSync(stderr, 'utf8'),
  })
  return { child, output, exited: once(child, 'exit').then(output) }
}

/** Runs a Windows program and returns its standard output. @throws Error with its output if it fails */
export async function runInWine(command: readonly string[], options?: RunOptions): Promise<string> {
  const { status, stdout, stderr } = await startInWine(command, options).exited
  if (status !== 0) throw new Error(`${command.join(' ')} exited with ${status}\n${stdout}${stderr}`)
  return stdout
}

/** Starts Wine's server, and sets up Windows on the first run. */
export async function bootWine(): Promise<void> {
  rmSync(join(WINE_DRIVE_DIRECTORY, 'streams'), { recursive: true, force: true })
  for (const folder of [PREFIX, join(WINE_DRIVE_DIRECTORY, 'streams')]) mkdirSync(folder, { recursive: true })
  execFileSync('wineserver', ['--persistent'], { env: environment(), stdio: 'ignore' })
  await runInWine(['wineboot'])
  const library = join(PREFIX, 'drive_c/windows/system32/bcryptprimitives.dll')
  if (existsSync(join(PREFIX, 'dosdevices/w:'))) return
  await runInWine(['winecfg', '-v', 'win10'])
  cpSync('/usr/share/wine/fonts', join(PREFIX, 'drive_c/windows/Fonts'), { recursive: true })
  writeFileSync(join(PREFIX, 'drive_c/fonts.reg'), FONTS)
  await runInWine(['regedit', '/S', 'C:\\fonts.reg'])
  if (!existsSync(library))
    execFileSync('x86_64-w64-mingw32-gcc', ['-shared', '-xc', '-', '-ladvapi32', '-o', library], {
      input: PROCESS_PRNG,
    })
  symlinkSync('../..', join(PREFIX, 'dosdevices/w:'))
}

/** Ends every program of this Wine prefix. */
export function shutDownWine(): void {
  for (const option of ['--kill', '--wait'])
    spawnSync('wineserver', [option], { env: environment(), stdio: 'ignore' })
}

/** Patches node.exe so that V8 does not call VirtualAlloc2. Wine 8 implements that function only in part, which crashes Node. */
export function patchNodeForWine(path: string): void {
  const program = readFileSync(path)
  const at = program.indexOf('\0VirtualAlloc2\0')
  if (at < 0) return
  program.write('\0VirtualAlloc_\0', at)
  writeFileSync(`${path}.adapted`, program, { mode: 0o755 })
  renameSync(`${path}.adapted`, path)
}

function environment(): Record<string, string | undefined> {
  const { PATH, DISPLAY, XAUTHORITY, HOME: home } = process.env
  return {
    PATH,
    DISPLAY,
    XAUTHORITY,
    HOME: home,
    USER,
    LC_ALL: 'C.UTF-8',
    NO_COLOR: '1',
    npm_config_update_notifier: 'false',
    WINEPREFIX: PREFIX,
    WINEDEBUG: '-all',
    WINEDLLOVERRIDES: 'mscoree,mshtml,winedbg.exe,winemenubuilder.exe=d',
    WINEPATH: [NODE_FOLDER, join(WINDOWS_HOME, 'AppData/Local/Microsoft/WindowsApps')]
      .map(toWindowsPath)
      .join(';'),
  }
}
