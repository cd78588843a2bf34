/**
 * `npm run test:platform -- tab [arguments of vitest]`: installs the browsers and Python's runtime, builds Lua from Debian's sources, and runs the tests in a
 * network namespace of their own. There the server can have port 443, and the browsers reach nothing else.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildProgram } from '../programs/build.ts'
import { selectPrograms, type ThirdPartyProgram, WELL_KNOWN_PROGRAMS } from '../programs/catalog.ts'
import { PythonEnvironment } from '../python/environment.ts'

/** Debian's packages, by a program that each provides. */
const PACKAGES = {
  chromium: 'chromium',
  'firefox-esr': 'firefox-esr',
  jsc: 'libjavascriptcoregtk-4.0-bin',
  ip: 'iproute2',
  openssl: 'openssl',
  'dpkg-source': 'dpkg-dev',
  gcc: 'build-essential',
}

const isRoot = process.getuid?.() === 0
const missing = Object.entries(PACKAGES).flatMap(([program, name]) =>
  existsSync(`/usr/bin/${program}`) ? [] : name,
)
if (missing.length > 0) {
  if (!isRoot) throw new Error(`first run: sudo apt-get install ${missing.join(' ')}`)
  for (const args of [['update'], ['install', '-y', '--no-install-recommends', ...missing]])
    execFileSync('apt-get', ['-qq', ...args], { stdio: 'inherit' })
}

const lua = await buildProgram(
  selectPrograms(['lua'], WELL_KNOWN_PROGRAMS)[0] as ThirdPartyProgram,
  console.log,
)
const folder = mkdtempSync(join(tmpdir(), 'askee-tab-'))
process.on('exit', () => rmSync(folder, { recursive: true }))
console.log('Preparing Python. The first time takes some minutes.')
await new PythonEnvironment(folder, ['numpy']).run(
  '-c',
  'import askee; askee.map(abs, [1], local=True).values()',
)
const vitest = ['vitest', 'run', '--config', 'test/platform/tab/vitest.config.ts', ...process.argv.slice(2)]
const { status } = spawnSync(
  'unshare',
  [
    '--net',
    ...(isRoot ? [] : ['--map-root-user']),
    'sh',
    '-c',
    'ip link set lo up && exec "$@"',
    'sh',
    ...vitest,
  ],
  {
    stdio: 'inherit',
    env: {
      ...process.env,
      LUA_WASM: lua.wasm,
      LUA_NATIVE: lua.native,
      PYTHON: join(folder, 'venv/bin/python'),
    },
  },
)
process.exitCode = status ?? 1
