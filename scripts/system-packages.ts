/**
 * Installs the Debian packages that tests need (`system-packages.json`, grouped by purpose) and, if rustup is
 * present, Rust's WASI target. CI runs this as root; elsewhere, run it by hand. A test is reported as skipped if its
 * package is missing.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

const purposes: Record<string, string[]> = JSON.parse(
  readFileSync(new URL('system-packages.json', import.meta.url), 'utf8'),
)
const missing = Object.entries(purposes).flatMap(([purpose, packages]) => {
  const absent = packages.filter((name) => !isInstalled(name))
  if (absent.length > 0) process.stderr.write(`${purpose}: ${absent.join(' ')}\n`)
  return absent
})
if (
  missing.length > 0 &&
  !(aptGet('update') && aptGet('install', '-y', '--no-install-recommends', ...missing))
) {
  process.stderr.write(
    'not installed (this needs Debian or Ubuntu, and root): the tests that use them are skipped\n',
  )
}
// If rustup or its server is unavailable, tests use Debian's compiler.
spawnSync('rustup', ['target', 'add', 'wasm32-wasip1'], {
  stdio: ['ignore', 'ignore', 'ignore'],
  timeout: 120_000,
})

function isInstalled(name: string): boolean {
  const query = spawnSync('dpkg', ['--status', name], { encoding: 'utf8' })
  return query.stdout?.includes('install ok installed') ?? false
}

function aptGet(...args: readonly string[]): boolean {
  const { status } = spawnSync('apt-get', ['-qq', ...args], {
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
    stdio: ['ignore', 2, 2],
  })
  return status === 0
}
