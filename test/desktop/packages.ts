import { execFileSync } from 'node:child_process'
import { cpSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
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
