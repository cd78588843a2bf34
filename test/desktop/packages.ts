import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { locateBundledCommand } from '../../apps/desktop/src/agent/command.ts'
import { addAppToResources, copyElectron } from '../../scripts/installer/build.ts'
import { obtainTestElectron } from './electron.ts'
import type { DesktopTestMachine } from './machine.ts'

const INSTALLER = fileURLToPath(new URL('../../scripts/installer/main.ts', import.meta.url))

/** Builds the Debian packages with the test Electron, and installs them. They stay in the machine's shared folder. */
export async function installDebianPackages(machine: DesktopTestMachine): Promise<void> {
  const built = execFileSync(process.execPath, [INSTALLER, 'linux', '--uncompressed'], {
    env: { ...process.env, ASKEE_ELECTRON: obtainTestElectron() },
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  for (const file of built.trim().split('\n')) {
    cpSync(file, join(machine.shared, basename(file)))
    // It contains an outdated Electron, and must not be mistaken for a release.
    rmSync(file)
  }
  await machine.waitUntilReady()
  machine.run('bash', '-c', `dpkg --install ${machine.shared}/*.deb >&2`)
}

/** Lays out the built app like an installed one, as `app` in the machine's shared folder. Returns its program. */
export async function copyBuiltApp({ shared }: DesktopTestMachine): Promise<string> {
  const folder = obtainTestElectron()
  // Under another name, Electron counts as an installed app.
  const program = join(shared, 'app/askee-desktop')
  renameSync(await copyElectron({ folder, program: join(folder, 'electron') }, join(shared, 'app')), program)
  addAppToResources(join(shared, 'app/resources'))
  // The Debian package `askee` installs Node beside the app's folder.
  const [node] = locateBundledCommand(shared)
  mkdirSync(dirname(node), { recursive: true })
  symlinkSync(process.execPath, node)
  return program
}
