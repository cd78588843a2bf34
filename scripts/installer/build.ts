/** Types and build steps shared by the installers for all operating systems. */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { renameWithRetrySync } from '@askee/core'
import { FuseV1Options, FuseVersion, flipFuses } from '@electron/fuses'
import type { BuildTarget, ElectronBuild } from '../../apps/desktop/scripts/electron.ts'

export const ROOT = fileURLToPath(new URL('../../', import.meta.url))
export const DIST_DIRECTORY = join(ROOT, 'dist')
export const ASKEE_PACKAGE_VERSION: string = JSON.parse(
  readFileSync(join(ROOT, 'package.json'), 'utf8'),
).version
/** The app's icon, a PNG of 256 by 256 pixels. */
export const ICON_PATH = join(ROOT, 'installers/icon.png')
/** The first Electron version that supports `@electron/fuses`. The tests use an older version. */
const FUSES_SINCE = 12

export interface InstallerBuildContext {
  readonly target: BuildTarget
  /** The temporary directory in which the installer is assembled. */
  readonly stage: string
  /** The directory into which `stageAgent` installed the agent. `pack` moves it into the installer. */
  readonly agent: string
  /** Undefined if Electron is not available. */
  readonly electron: ElectronBuild | undefined
  readonly compress: boolean
}

export interface InstallerBuilder {
  readonly platform: NodeJS.Platform
  /** The supported CPUs, the most common one first. */
  readonly architectures: readonly [string, ...string[]]
  /** Throws an error with installation instructions if a required build tool is missing. */
  checkTools(): void
  /** Builds the installer and returns the paths of its files. */
  pack(build: InstallerBuildContext): Promise<readonly string[]>
}

/**
 * Returns the installer's path without its extension. An installer that was built without Electron gets a different name, so
 * that nobody releases it by mistake.
 */
export function installerOutputPath({ target, electron }: InstallerBuildContext): string {
  const name = join(DIST_DIRECTORY, `Askee-${ASKEE_PACKAGE_VERSION}-${target.arch}`)
  if (electron !== undefined) return name
  process.stderr.write(
    'Without Electron, this installer has no tray icon and opens the window in the browser.\n',
  )
  return `${name}-browser`
}

/** Puts the desktop app into Electron's resources folder, with the agent if one is given. */
export function addAppToResources(resources: string, agent?: string): void {
  mkdirSync(resources, { recursive: true })
  rmSync(join(resources, 'default_app.asar'), { force: true })
  cpSync(join(ROOT, 'apps/desktop/build'), join(resources, 'app'), { recursive: true })
  if (agent !== undefined) renameWithRetrySync(agent, join(resources, 'askee'))
}

/** Copies Electron and disables its run-as-Node mode, so that other programs cannot run code with the app's permissions. */
export async function copyElectron({ folder, program }: ElectronBuild, to: string): Promise<string> {
  cpSync(folder, to, { recursive: true, verbatimSymlinks: true })
  const copy = join(to, program.slice(folder.length))
  if (Number.parseInt(readFileSync(join(folder, 'version'), 'utf8').replace(/^v/, ''), 10) >= FUSES_SINCE) {
    await flipFuses(copy, {
      version: FuseVersion.V1,
      [FuseV1Options.RunAsNode]: false,
      [FuseV1Options.EnableNodeOptionsEnvironmentVariable]: false,
      [FuseV1Options.EnableNodeCliInspectArguments]: false,
    })
  }
  return copy
}

/** Runs a tool. Its output goes to stderr, because stdout lists the installer's files. */
export function runTool(command: string, ...args: readonly string[]): void {
  execFileSync(command, args, { cwd: ROOT, stdio: ['ignore', 2, 2] })
}
