import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { SelfTestReport } from '../../../apps/dashboard/src/prompt/desktop.ts'
import { locateBundledCommand } from '../../../apps/desktop/src/agent/command.ts'
import { SIGNED_INSTALLER_PATH, SIGNING_FOLDER } from './prepare.ts'
import {
  bootWine,
  patchNodeForWine,
  runInWine,
  shutDownWine,
  startInWine,
  toWindowsPath,
  WINDOWS_HOME,
  WINE_DRIVE_DIRECTORY,
} from './wine.ts'

const SCREENSHOTS = fileURLToPath(new URL('../../../dist/screenshots/', import.meta.url))
const APP = join(WINDOWS_HOME, 'AppData/Local/Programs/Askee')
const COMMAND = join(WINDOWS_HOME, 'AppData/Local/Microsoft/WindowsApps/askee.exe')

/** Checks a file's digest and signature with sbverify, which shares no Authenticode code with osslsigncode. */
function verify(file: string): 'ours' | 'foreign' | 'none' {
  if (spawnSync('sbverify', ['--cert', join(SIGNING_FOLDER, 'certificate.pem'), file]).status === 0)
    return 'ours'
  return /signature issuers/.test(String(spawnSync('sbverify', ['--list', file]).stdout)) ? 'foreign' : 'none'
}

function listPrograms(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /\.(?:exe|dll|node)$/.test(entry.name))
    .map(({ parentPath, name }) => join(parentPath, name))
}

describe('the signed Windows app under Wine', () => {
  beforeAll(async () => {
    await bootWine()
    await runInWine([toWindowsPath(SIGNED_INSTALLER_PATH), '/S'])
  }, 600_000)
  afterAll(shutDownWine)

  it('DSK-7 has a valid signature on the installer and on every program and library', () => {
    const plugins = join(SIGNING_FOLDER, 'plugins')
    execFileSync('7z', ['e', '-y', `-o${plugins}`, SIGNED_INSTALLER_PATH, '$PLUGINSDIR/*'], {
      stdio: 'ignore',
    })
    const files = [SIGNED_INSTALLER_PATH, COMMAND, ...listPrograms(APP), ...listPrograms(plugins)]
    const results = files.map((file) => `${basename(file)} ${verify(file)}`)
    for (const name of ['Askee.exe', 'askee.exe', 'Uninstall.exe', 'System.dll', 'koffi.node'])
      expect(results).toContain(`${name} ours`)
    // Its vendor has signed this one.
    expect(results.filter((result) => !result.endsWith(' ours'))).toEqual(['node.exe foreign'])
  })

  it('DSK-7 has an invalid signature after one byte of the app is changed', () => {
    const [bytes, copy] = [readFileSync(join(APP, 'Askee.exe')), join(SIGNING_FOLDER, 'changed.exe')]
    bytes.writeUInt8(bytes.readUInt8(100_000) ^ 1, 100_000)
    writeFileSync(copy, bytes)
    expect(verify(copy)).not.toBe('ours')
  })

  it('DSK-6 passes every check of the self-test that Wine can serve', async () => {
    patchNodeForWine(locateBundledCommand(join(APP, 'resources'), { platform: 'win32', arch: 'x64' })[0])
    const { stdout } = await startInWine([
      'cmd',
      '/c',
      'askee self-test --json -- --no-sandbox --disable-gpu',
    ]).exited
    const { checks }: SelfTestReport = JSON.parse(stdout)
    const report = join(WINE_DRIVE_DIRECTORY, 'askee-self-test.html')
    mkdirSync(SCREENSHOTS, { recursive: true })
    cpSync(report, join(SCREENSHOTS, 'windows-self-test.html'))
    expect(readFileSync(report, 'utf8')).not.toContain(basename(WINDOWS_HOME))
    const others = checks.filter(({ status }) => status !== 'passed').map(({ name }) => name)
    // Wine reports no position for the icon, shows no notification, and has no AppContainer.
    expect(others, JSON.stringify(checks, null, 1)).toEqual(['tray', 'notification', 'containment'])
  })
})
