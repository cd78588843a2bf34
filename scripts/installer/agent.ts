import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { extractSync } from 'tar'
import { nodePackage } from '../../apps/cli/bin/node-package.js'
import type { BuildTarget } from '../../apps/desktop/scripts/electron.ts'
import { SQLITE_PACKAGE } from '../bundling.ts'
import { NOTICES_FOLDER, writeSandboxNotices } from '../notices.ts'
import { runNpm } from '../npm.ts'
import { findPlatformMismatch } from '../program-format.ts'
import { ROOT } from './build.ts'

/**
 * Installs the package `askee` for the target in `folder/node_modules/askee`, with its Node, native libraries and warden. npm
 * verifies every download against the digests of the lock file.
 * @param programs the paths of the native programs, by file name
 */
export function stageAgent(folder: string, target: BuildTarget, programs: ReadonlyMap<string, string>): void {
  const { platform, arch } = target
  const system = `${platform}-${arch}`
  const askee = join(folder, 'node_modules/askee')
  const tarball = join(folder, 'askee.tgz')
  mkdirSync(askee, { recursive: true })
  runNpm(ROOT, 'run', '--silent', 'pack', '--', tarball)
  extractSync({ file: tarball, cwd: askee, strip: 1, preserveOwner: false })
  rmSync(tarball)
  const selection = [`--os=${platform}`, `--cpu=${arch}`, ...(platform === 'linux' ? ['--libc=glibc'] : [])]
  const quiet = ['--no-audit', '--no-fund', '--loglevel=error']
  runNpm(
    askee,
    'ci',
    '--prefix',
    askee,
    ...selection,
    '--ignore-scripts',
    '--no-bin-links',
    '--prefer-offline',
    ...quiet,
  )
  assertComplete(askee, target)

  // The tarball has the native code of the packing machine.
  remove(askee, 'lib/native')
  if (system !== `${process.platform}-${process.arch}`) remove(askee, 'lib/node_modules/pkcs11js')
  const sqlite = join(askee, 'lib/node_modules', SQLITE_PACKAGE)
  for (const name of readdirSync(join(sqlite, 'prebuilds')))
    if (name !== `${system}.node`) remove(sqlite, 'prebuilds', name)
  // Sources, headers and manuals. An installer accepts only systems on which SQLite's prebuilt library loads.
  const node = join(askee, 'node_modules', nodePackage(platform, arch).name)
  for (const name of ['deps', 'src']) remove(sqlite, name)
  for (const name of ['include', 'share']) remove(node, name)
  // Node's package for Windows has no license file.
  if (!existsSync(join(node, 'LICENSE'))) cpSync(join(NOTICES_FOLDER, 'node.txt'), join(node, 'LICENSE'))
  for (const [name, path] of programs) {
    const problem = findPlatformMismatch(readFileSync(path), system)
    if (problem !== null) throw new Error(`${path} is not for ${system}: ${problem}`)
    cpSync(path, join(askee, 'lib/native', system, name))
  }
  if (programs.size > 0) writeSandboxNotices(join(askee, 'lib/native', system), platform)
}

/** Throws if a platform-specific package is missing. npm silently skips optional packages that it cannot download. */
function assertComplete(askee: string, { platform, arch }: BuildTarget): void {
  const lock: { packages: Record<string, Record<'os' | 'cpu', string | string[] | undefined>> } = JSON.parse(
    readFileSync(join(askee, 'package-lock.json'), 'utf8'),
  )
  const missing = Object.entries(lock.packages)
    .filter(
      ([path, { os, cpu }]) =>
        [os].flat().includes(platform) && [cpu].flat().includes(arch) && !path.includes('musl'),
    )
    .map(([path]) => path)
    .filter((path) => !existsSync(join(askee, path)))
  if (missing.length > 0) throw new Error(`npm could not download ${missing.join(', ')}`)
}

function remove(...path: readonly string[]): void {
  rmSync(join(...path), { recursive: true, force: true })
}
