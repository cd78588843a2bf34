/** Shrinks a staged copy of the SQLite driver's package. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

export const SQLITE_PLATFORMS = ['darwin', 'linux', 'win32'].flatMap((os) => [`${os}-arm64`, `${os}-x64`])

/** Only `askee doctor --build-sqlite` reads the source. */
export function compressSqliteSource(driver: string): void {
  const source = join(driver, 'deps/sqlite3/sqlite3.c')
  writeFileSync(`${source}.gz`, gzipSync(readFileSync(source)))
  rmSync(source)
}

/**
 * Deletes the prebuilt libraries of all other platforms. Linux keeps those for glibc and for musl.
 * @returns the fields of `package.json` that make npm refuse the other platforms
 */
export function keepSqliteFor(driver: string, platform: string): Record<'os' | 'cpu', string[]> {
  const prebuilds = join(driver, 'prebuilds')
  for (const name of readdirSync(prebuilds))
    if (name.replace('musl', '') !== `${platform}.node`) rmSync(join(prebuilds, name))
  const [os = '', cpu = ''] = platform.split('-')
  return { os: [os], cpu: [cpu] }
}
