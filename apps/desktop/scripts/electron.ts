import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
import { errorText, renameWithRetrySync } from '@askee/core'
import { cache } from '../../cli/bin/bundle.js'

/** The operating system and CPU to build for, with the values of `process.platform` and `process.arch`. */
export interface BuildTarget {
  readonly platform: string
  readonly arch: string
}

/** The paths of an unpacked Electron distribution and of its executable. */
export interface ElectronBuild {
  readonly folder: string
  readonly program: string
}

const PROGRAMS: Readonly<Record<string, string>> = {
  win32: 'electron.exe',
  darwin: 'Electron.app/Contents/MacOS/Electron',
}

/**
 * Returns the Electron build in the folder that `ASKEE_ELECTRON` names. Without that variable, returns the pinned
 * version, which is downloaded on first use. If the download fails, prints the reason and returns undefined.
 * @throws Error if the named folder has no Electron for the target
 */
export async function getElectronBuild({ platform, arch }: BuildTarget): Promise<ElectronBuild | undefined> {
  const require = createRequire(import.meta.url)
  const { version } = require('electron/package.json')
  const named = process.env.ASKEE_ELECTRON || undefined
  const folder = resolve(named ?? join(cache, `electron-${version}-${platform}-${arch}`))
  const program = join(folder, PROGRAMS[platform] ?? 'electron')
  if (existsSync(program)) return { folder, program }
  if (named !== undefined) throw new Error(`ASKEE_ELECTRON is ${named}, but ${program} does not exist`)
  const draft = `${folder}.${process.pid}`
  try {
    process.stderr.write(`downloading Electron ${version}\n`)
    const { downloadArtifact } = await import('@electron/get')
    const checksums = require('electron/checksums.json')
    const zip = await downloadArtifact({ version, artifactName: 'electron', platform, arch, checksums })
    const { extract } = await import('@electron-internal/extract-zip')
    mkdirSync(draft, { recursive: true })
    await extract(zip, { dir: draft })
    renameWithRetrySync(draft, folder)
    return { folder, program }
  } catch (error) {
    rmSync(draft, { recursive: true, force: true })
    process.stderr.write(
      `Electron could not be downloaded (${errorText(error)}). ASKEE_ELECTRON can name a folder with it, and ELECTRON_MIRROR another server.\n`,
    )
    return undefined
  }
}
