import { readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { digestFile, RELEASE_MANIFEST } from '@askee/server'
import { type InstallerProperties, inspectInstaller } from '@askee/server/installers'
import { ASKEE_PACKAGE_VERSION } from './build.ts'

const WHEEL = { kind: 'wheel', system: 'python', processor: 'any', signature: 'none' } as const

export interface ReleaseFile {
  readonly name: string
  readonly kind: string
  readonly system: string
  readonly processor: InstallerProperties['processor']
  readonly signature: InstallerProperties['signature']
  readonly size: number
  readonly sha256: string
}

/** Lists a folder's installers and packages in `release.json`, for `askee serve --release`, and in `SHA256SUMS`. */
export async function writeReleaseManifest(folder: string): Promise<ReleaseFile[]> {
  const files: ReleaseFile[] = []
  for (const name of readdirSync(folder).sort()) {
    const path = join(folder, name)
    const properties = name.endsWith('.whl') ? WHEEL : await inspectInstaller(path)
    if (properties === undefined) continue
    const { kind, system, processor, signature } = properties
    files.push({
      name,
      kind,
      system,
      processor,
      signature,
      size: statSync(path).size,
      sha256: await digestFile(path),
    })
  }
  const manifest = { version: ASKEE_PACKAGE_VERSION, files }
  writeFileSync(join(folder, RELEASE_MANIFEST), `${JSON.stringify(manifest, null, 2)}\n`)
  writeFileSync(join(folder, 'SHA256SUMS'), files.map(({ name, sha256 }) => `${sha256}  ${name}\n`).join(''))
  return files
}
