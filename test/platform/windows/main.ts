/**
 * `npm run test:platform -- windows [app|command|download|idle|native|shell|signed|packages [FILE…]|apps]`: tests Askee for Windows under Wine. The default is the first seven.
 * - `app`: the installer and the desktop app, from installation to removal. Screenshots go to `dist/screenshots`.
 * - `command`: the README's first command, the installed command line and, if micromamba is installed, the Python client.
 * - `download`: the installer opens the invitation that it was downloaded for.
 * - `idle`: a busy, sending or named program stops the work, and Askee's own load does not.
 * - `native`: tasks in the warden and the runner, and renames of locked files. It needs rustup.
 * - `shell`: arguments bypass cmd.exe, the command finds Python, and a starting agent can be stopped.
 * - `signed`: the signatures of a signed installer, and `askee self-test`.
 * - `packages`: the packages' own tests, except those in `wine-gaps.ts`. The log goes to `dist/windows-packages.log`.
 * - `apps`: the same for the tests in `apps/`.
 *
 * After the downloads, everything runs on a virtual screen and in a network namespace that has only loopback.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { prepareEchoInstaller } from './echo-installer.ts'
import {
  cachePackageMetadata,
  prepareCheckout,
  prepareInstaller,
  prepareNativePrograms,
  preparePython,
  prepareSignedInstaller,
} from './prepare.ts'
import { WINE_DRIVE_DIRECTORY } from './wine.ts'

const TOOLS = ['wine', 'x86_64-w64-mingw32-gcc', 'xvfb-run', 'openbox', 'ip']
const INSTALLER_TOOLS = ['makensis', 'import', 'osslsigncode', 'sbverify', '7z']
const PACKAGES =
  'wine wine64 wine64-preloader fonts-wine nsis gcc-mingw-w64-x86-64 xvfb xauth openbox imagemagick iproute2 osslsigncode sbsigntool p7zip-full'
const [part, ...files] = process.argv[2] === 'apps' ? ['packages', 'apps/'] : process.argv.slice(2)
const DEFAULT_PARTS = ['app', 'command', 'download', 'idle', 'native', 'shell', 'signed']
const parts = part === undefined ? DEFAULT_PARTS : [part]

if (!parts.every((name) => [...DEFAULT_PARTS, 'packages'].includes(name)))
  fail(`expected ${DEFAULT_PARTS.join(', ')}, packages or apps, received ${part}`)
const tools = part === 'packages' ? TOOLS : [...TOOLS, ...INSTALLER_TOOLS]
const missing = tools.filter((name) => spawnSync('which', [name]).status !== 0)
if (missing.length > 0) fail(`${missing.join(', ')} missing. On Debian: apt install ${PACKAGES}`)

mkdirSync(WINE_DRIVE_DIRECTORY, { recursive: true, mode: 0o700 })
if (part !== 'signed' && part !== 'download') prepareCheckout()
if (parts.includes('app') || parts.includes('native')) prepareNativePrograms()
if (parts.includes('app') || parts.includes('download')) prepareInstaller()
if (parts.includes('signed')) prepareSignedInstaller()
if (parts.includes('shell')) await prepareEchoInstaller()
if (parts.includes('command')) cachePackageMetadata()
if (parts.includes('command') || parts.includes('shell')) preparePython()

const config = fileURLToPath(new URL('vitest.config.ts', import.meta.url))
const tests = ['vitest', 'run', '--config', config, ...parts.map((name) => `windows/${name}.test`)]
const screen = ['xvfb-run', '--auto-servernum', '--server-args=-screen 0 1280x800x24 -noreset']
// A new pid namespace ends every process with the tests.
const namespaces = [
  '--net',
  '--pid',
  '--fork',
  '--mount-proc',
  '--kill-child',
  ...(process.getuid?.() === 0 ? [] : ['--map-root-user']),
]
// xvfb-run hangs as process 1.
const init = ['sh', '-c', '"$@"; exit', 'init']
// Wine takes the machine's total CPU time from /proc/stat. With a fixed copy, only Windows programs count as load.
const hideLinuxLoad =
  'cat /proc/stat > "$ASKEE_WINE_DIR/stat"; mount --bind "$ASKEE_WINE_DIR/stat" /proc/stat'
const session = ['sh', '-c', `ip link set lo up; ${hideLinuxLoad}; openbox 2>/dev/null & "$@"`, 'session']
const { status } = spawnSync('unshare', [...namespaces, ...init, ...screen, ...session, ...tests], {
  stdio: 'inherit',
  env: { ...process.env, ASKEE_WINE_DIR: WINE_DRIVE_DIRECTORY, ASKEE_WINE_TESTS: JSON.stringify(files) },
})
process.exit(status ?? 1)

function fail(message: string): never {
  process.stderr.write(`${message}\n`)
  process.exit(1)
}
