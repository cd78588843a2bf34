import { existsSync, realpathSync } from 'node:fs'
import { join, sep } from 'node:path'
import { shellQuote } from '@askee/core'

/** The file in which `askee update --root` stores its root. */
export function storedTufRootPath(data: string): string {
  return join(data, 'updates/root.json')
}

/**
 * The path of the trusted keys for verifying releases (root metadata of The Update Framework), if there are any. A root that the
 * user gave overrides that of the build.
 */
export function findTufRoot(command: string, data: string): string | undefined {
  return [storedTufRootPath(data), join(command, 'release-root.json')].find((path) => existsSync(path))
}

/** How Askee was installed, which determines how it is updated. */
export interface AskeeInstallation {
  readonly kind: 'npm' | 'debian' | 'app' | 'checkout'
  /** The folder that holds the `askee` command: `apps/cli` inside the installation. */
  readonly command: string
}

/**
 * Determines from the program's location how Askee was installed.
 * @param program the file that Node runs, `apps/cli/bin/askee.js`
 */
export function detectInstallation(program: string): AskeeInstallation {
  const command = join(realpathSync(program), '../..')
  const path = command.split(sep).join('/')
  if (!path.endsWith('/node_modules/askee/lib/apps/cli')) return { kind: 'checkout', command }
  if (path.startsWith('/usr/lib/askee/')) return { kind: 'debian', command }
  // The folder is `Resources` in a macOS bundle.
  return { kind: /\/[Rr]esources\/askee\//.test(path) ? 'app' : 'npm', command }
}

/** The name of the release file for this kind of installation; undefined if none is published. */
export function releaseFileName({ kind }: AskeeInstallation, version: string): string | undefined {
  if (kind === 'npm') return `askee-${version}.tgz`
  if (kind === 'debian') return `askee_${version}_${process.arch === 'arm64' ? 'arm64' : 'amd64'}.deb`
  return undefined
}

/** The command that installs a release manually. @param file the verified download, if there is one */
export function manualInstallCommand({ kind }: AskeeInstallation, file = ''): string {
  // A manual installation is needed only if the folder belongs to another user.
  if (kind === 'npm')
    return `${process.platform === 'win32' ? '' : 'sudo '}npm install -g ${shellQuote(file)}`
  if (kind === 'debian') return `sudo apt install ${shellQuote(file)}`
  return kind === 'app' ? 'install the new app as you installed this one' : 'git pull && npm ci'
}
