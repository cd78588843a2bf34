/** The license notices of native code. installers/README.md says where each comes from. */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { formatNotice, readLicenseTexts } from '@askee/build-tools'

export const NOTICES_FOLDER = fileURLToPath(new URL('../installers/notices/', import.meta.url))
const WORKSPACE = fileURLToPath(new URL('../native-sandbox/', import.meta.url))
const SHIPPED_CRATES = ['askee-warden', 'askee-runner', 'askee-seal']

interface Crate {
  readonly id: string
  readonly name: string
  readonly version: string
  readonly license: string | null
  /** Null for Askee's own crates. */
  readonly source: string | null
  readonly manifest_path: string
}

export interface CargoMetadata {
  readonly packages: readonly Crate[]
  readonly resolve: {
    readonly nodes: readonly {
      readonly id: string
      readonly deps: readonly {
        readonly pkg: string
        readonly dep_kinds: readonly { kind: string | null }[]
      }[]
    }[]
  }
}

/** Returns the notices of the code inside npm packages' native libraries, which their own license files omit. */
export function readAddonNotices(): string {
  const folder = join(NOTICES_FOLDER, 'npm')
  return readdirSync(folder)
    .sort()
    .map((name) => readFileSync(join(folder, name), 'utf8'))
    .join('\n')
}

/**
 * Writes the notices of the warden, the runner and the seal into `folder`. Warns if Rust is missing, as it may be where programs
 * from another machine are packed.
 */
export function writeSandboxNotices(folder: string, platform: string): void {
  const metadata = runRustTool('cargo', 'metadata', '--offline', '--locked', '--format-version=1')
  const cLibrary = join(NOTICES_FOLDER, `${platform}.txt`)
  const notices = [
    ...(metadata === undefined ? [] : [collectCrateNotices(JSON.parse(metadata))]),
    ...(existsSync(cLibrary) ? [readFileSync(cLibrary, 'utf8')] : []),
  ]
  writeFileSync(join(folder, 'LICENSE-THIRD-PARTY'), notices.join('\n'))
  if (metadata === undefined)
    warn("wasmtime's crates", 'install Rust, and run `cargo fetch` in native-sandbox')
  const sysroot = runRustTool('rustc', '--print=sysroot')?.trim()
  const library = sysroot && join(sysroot, 'share/doc/rust/COPYRIGHT-library.html')
  if (library && existsSync(library)) cpSync(library, join(folder, 'LICENSE-RUST.html'))
  else warn("Rust's standard library", 'install Rust with rustup')
}

/**
 * Returns the notices of the crates that the shipped programs use on any system. Crates with the same text share one copy.
 * @throws if a crate has no license text
 */
export function collectCrateNotices({ packages, resolve }: CargoMetadata): string {
  const dependencies = new Map(resolve.nodes.map(({ id, deps }) => [id, deps]))
  const used = new Set(packages.filter(({ name }) => SHIPPED_CRATES.includes(name)).map(({ id }) => id))
  for (const id of used)
    for (const { pkg, dep_kinds } of dependencies.get(id) ?? [])
      if (dep_kinds.some(({ kind }) => kind === null)) used.add(pkg)
  const wasmtime = packages.find(({ name }) => name === 'wasmtime')
  const textOf = (crate: Crate): string => {
    const texts = readLicenseTexts(dirname(crate.manifest_path))
    if (texts.length > 0) return texts.join('\n\n')
    // Some of wasmtime's crates omit the file. Its text names no copyright holder, so it is the same for all.
    if (wasmtime?.license && crate !== wasmtime && crate.license?.split(' OR ').includes(wasmtime.license))
      return textOf(wasmtime)
    throw new Error(`the crate ${crate.name} ${crate.version} has no license text`)
  }
  const crates = packages.filter(({ id, source }) => used.has(id) && source !== null)
  return [...Map.groupBy(crates, textOf)].map(([text, group]) => formatNotice(group, [text])).join('\n')
}

/** Returns the tool's output, or undefined if it is missing or fails. */
function runRustTool(name: string, ...args: readonly string[]): string | undefined {
  for (const path of [name, join(homedir(), '.cargo/bin', name)]) {
    const { status, stdout } = spawnSync(path, args, { cwd: WORKSPACE, encoding: 'utf8', maxBuffer: 1 << 26 })
    if (status === 0) return stdout
  }
  return undefined
}

function warn(subject: string, remedy: string): void {
  process.stderr.write(
    `Do not distribute this build: it lacks the license notices of ${subject}. To add them, ${remedy}.\n`,
  )
}
