/**
 * Shares compiled crates between a user's checkouts, because wasmtime takes minutes to compile. Cargo still checks each crate's
 * fingerprint. The workspace's own crates are never shared: cargo compares their sources only by modification time.
 */
import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { cpSync, existsSync, globSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ensureCachedFolder, toolchainCachePath } from '@askee/toolchain/cache'

const WORKSPACE = fileURLToPath(new URL('../native-sandbox/', import.meta.url))
const FINGERPRINT = 'fingerprint'

export interface CrateCacheInit {
  /** Names the cargo commands that `compile` runs. Each purpose has one folder in the cache. */
  readonly purpose: string
  /** The folder below `target` that they write. */
  readonly folder: string
  readonly cargo: string
}

/** Restores cached crates, and calls `compile`. Unless that throws, the crates are then cached. */
export async function withCachedCrates(
  { purpose, folder, cargo }: CrateCacheInit,
  compile: () => unknown,
): Promise<void> {
  const prefix = `crates-${purpose}-`
  const name = prefix + hashInputs(cargo)
  const target = join(WORKSPACE, 'target', folder)
  try {
    copyMissingCrates(join(toolchainCachePath(), name), target)
  } catch (error) {
    warn(error)
  }
  await compile()
  await ensureCachedFolder(name, async (cached) => {
    copyMissingCrates(target, cached)
    for (const other of readdirSync(toolchainCachePath()))
      if (other.startsWith(prefix) && !other.startsWith(name))
        rmSync(join(toolchainCachePath(), other), { recursive: true, force: true })
  }).catch(warn)
}

function hashInputs(cargo: string): string {
  const { stdout } = spawnSync(cargo, ['--version', '--verbose'], { cwd: WORKSPACE, encoding: 'utf8' })
  const files = globSync(['Cargo.{lock,toml}', '*/Cargo.toml'], { cwd: WORKSPACE }).sort()
  const texts = files.map((file) => readFileSync(join(WORKSPACE, file), 'utf8'))
  return hash('sha256', JSON.stringify([stdout, process.env.RUSTFLAGS, texts])).slice(0, 16)
}

/** Copies the compilations that `to` lacks. Cargo writes each one to a folder `build/CRATE/HASH`. */
export function copyMissingCrates(from: string, to: string): void {
  for (const fingerprint of globSync(`build/!(askee-*)/*/${FINGERPRINT}`, { cwd: from })) {
    if (existsSync(join(to, fingerprint))) continue
    const unit = dirname(fingerprint)
    const outputs = readdirSync(join(from, unit)).filter((part) => part !== FINGERPRINT)
    // The fingerprint comes last, so that cargo compiles again what an interrupted copy has left.
    for (const part of [...outputs, FINGERPRINT])
      cpSync(join(from, unit, part), join(to, unit, part), { recursive: true, preserveTimestamps: true })
  }
}

/** The cache only saves time, so its failure does not fail a build. */
function warn(error: unknown): void {
  process.stderr.write(`The cache of compiled crates is not used: ${error}\n`)
}
