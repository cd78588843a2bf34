/** The commands of docs/researchers/inviting.md, with a release in the server's home folder. */
import { execSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeReleaseManifest } from '../../../scripts/installer/release-manifest.ts'
import { packPackage } from '../../fixtures/package.ts'
import type { ProjectMachines } from './machines.ts'

const PAGE = readFileSync(join(import.meta.dirname, '../../../docs/researchers/inviting.md'), 'utf8')

/** A test's release lacks the apps for Windows and macOS, which the server rightly reports. */
export const UNEXPECTED_PROBLEM = /^(warning(?!: the page has no app for Windows, macOS)|failed)/m

function findCommand(start: string): string {
  const line = PAGE.split('\n').find((one) => one.startsWith(start))
  if (line === undefined) throw new Error(`the guide has no command that begins with ${start}`)
  return line.replace('RELEASE', './release').replace('VERSION', 'test')
}

export const GUIDE = {
  steps: PAGE.match(/^\*\*\d+\. /gm)?.length,
  install: findCommand('sudo npm install'),
  serve: findCommand('askee serve'),
  ui: findCommand('askee ui'),
  invite: findCommand('askee invite create --host'),
  joinProject: findCommand('askee join'),
  run: findCommand('askee run'),
}

/**
 * Publishes a release with the npm package, and installs that with the guide's command.
 * @param addInstallers writes further files into the release's folder
 */
export async function installRelease(
  at: ProjectMachines,
  addInstallers?: (folder: string) => void,
): Promise<void> {
  const folder = at.path('lab/release')
  mkdirSync(folder)
  cpSync(packPackage(), join(folder, 'askee-test.tgz'))
  addInstallers?.(folder)
  await writeReleaseManifest(folder)
  // npm needs its registry, so it runs outside the namespaces, as root already. All machines share this installation.
  execSync(`${GUIDE.install.replace(/^sudo /, '')} --prefer-offline --prefix ${at.path('prefix')}`, {
    cwd: at.path('lab'),
  })
}
