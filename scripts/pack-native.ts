/**
 * Packs the warden, the runner and, on Linux, the seal library into an npm tarball for one platform, and prints its
 * path. The manifest comes from installers/npm/<platform>-<arch>. Executables for another CPU, and dynamically linked
 * Linux executables, are rejected.
 * - `--platform linux-x64`: the target platform. Default: this one.
 * - `--from DIRECTORY`: where the executables are. Default: the output of `node scripts/build-native.ts`.
 * - `--out DIRECTORY`: where to write the tarball. Default: dist/native.
 */
import { createHash } from 'node:crypto'
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { writeSandboxNotices } from './notices.ts'
import { runNpm } from './npm.ts'
import { findPlatformMismatch } from './program-format.ts'

const ROOT = fileURLToPath(new URL('../', import.meta.url))
const { values } = parseArgs({
  options: {
    platform: { type: 'string', default: `${process.platform}-${process.arch}` },
    from: { type: 'string', default: join(ROOT, 'native-sandbox/target/release') },
    out: { type: 'string', default: join(ROOT, 'dist/native') },
  },
})
const suffix = values.platform.startsWith('win32-') ? '.exe' : ''
const programs = [`askee-warden${suffix}`, `askee-runner${suffix}`]
// Node loads this library to seal itself. Only Linux confines V8.
if (values.platform.startsWith('linux-')) programs.push('libaskee_seal.so')

const stage = mkdtempSync(join(tmpdir(), 'askee-pack-'))
try {
  process.stdout.write(`${pack()}\n`)
} finally {
  rmSync(stage, { recursive: true, force: true })
}

function pack(): string {
  const manifest = manifestOf(values.platform)
  const sha256: Record<string, string> = {}
  mkdirSync(join(stage, 'bin'))
  for (const name of programs) {
    const bytes = read(join(values.from, name))
    const problem = findPlatformMismatch(bytes, values.platform)
    if (problem !== null) fail(`${name} is not for ${values.platform}: ${problem}`)
    sha256[name] = createHash('sha256').update(bytes).digest('hex')
    writeFileSync(join(stage, 'bin', name), bytes)
    chmodSync(join(stage, 'bin', name), 0o755)
  }
  const digests = { version: manifest.version, sha256 }
  writeFileSync(join(stage, 'askee-native.json'), `${JSON.stringify(digests, null, 2)}\n`)
  for (const licence of ['LICENSE-APACHE', 'LICENSE-MIT']) cpSync(join(ROOT, licence), join(stage, licence))
  writeSandboxNotices(stage, values.platform.replace(/-.*/, ''))
  const out = resolve(values.out)
  mkdirSync(out, { recursive: true })
  return join(out, npmPack(out))
}

function manifestOf(platform: string): { readonly version: string } {
  const path = join(ROOT, 'installers/npm', platform, 'package.json')
  const text = read(path)
  writeFileSync(join(stage, 'package.json'), text)
  return JSON.parse(text.toString())
}

/** Runs `npm pack` and returns the tarball's file name. */
function npmPack(out: string): string {
  const stdout = runNpm(stage, 'pack', '--json', '--offline', '--ignore-scripts', '--pack-destination', out)
  const packed: unknown = JSON.parse(stdout)
  // npm prints an array before version 12, and an object keyed by package name since.
  const [first] = Object.values(packed as Record<string, { readonly filename: string }>)
  return first?.filename ?? fail(`npm pack said ${stdout}`)
}

function read(path: string): Buffer {
  try {
    return readFileSync(path)
  } catch {
    return fail(`${path} is missing`)
  }
}

function fail(text: string): never {
  rmSync(stage, { recursive: true, force: true })
  process.stderr.write(`nothing was packed: ${text}\n`)
  process.exit(1)
}
