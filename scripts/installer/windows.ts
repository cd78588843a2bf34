/** The Windows installer, which NSIS compiles on any system. */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { locateBundledCommand } from '../../apps/desktop/src/agent/command.ts'
import { APP_ID, TOAST_ACTIVATOR_CLSID } from '../../apps/desktop/src/identity.ts'
import {
  ASKEE_PACKAGE_VERSION,
  addAppToResources,
  copyElectron,
  ICON_PATH,
  type InstallerBuildContext,
  type InstallerBuilder,
  installerOutputPath,
  ROOT,
} from './build.ts'
import { buildWindowsCommand } from './native.ts'
import { hasWindowsSigner, signWindowsFile, signWindowsFolder } from './signing.ts'
import { encodeIco, rebrandExecutable } from './windows-resources.js'

export const windowsBuilder: InstallerBuilder = {
  platform: 'win32',
  architectures: ['x64'],
  checkTools: findMakensis,
  pack,
}

async function pack(build: InstallerBuildContext): Promise<string[]> {
  const app = join(build.stage, 'app')
  const icon = readFileSync(ICON_PATH)
  if (build.electron !== undefined) {
    const program = await copyElectron(build.electron, app)
    writeFileSync(
      join(app, 'Askee.exe'),
      rebrandExecutable(readFileSync(program), icon, ASKEE_PACKAGE_VERSION),
    )
    rmSync(program)
  }
  addAppToResources(join(app, 'resources'), build.agent)
  writeFileSync(join(app, 'askee.ico'), encodeIco(icon))
  for (const name of ['LICENSE-APACHE', 'LICENSE-MIT']) cpSync(join(ROOT, name), join(app, name))
  const [node = '', script = ''] = locateBundledCommand(join(app, 'resources'), build.target).map((path) =>
    relative(app, path).replaceAll(sep, '\\'),
  )
  // It stays outside the app's folder, where Windows would take it for Askee.exe.
  const command = join(build.stage, 'askee.exe')
  const hasCommand = buildWindowsCommand(command, node, script)
  const file = `${installerOutputPath(build)}-setup.exe`
  const isSigned = hasWindowsSigner()
  const definitions = {
    APP: app,
    OUT: file,
    VERSION: ASKEE_PACKAGE_VERSION,
    NUMERIC_VERSION: ASKEE_PACKAGE_VERSION.replace(/[-+].*/, ''),
    APP_ID,
    TOAST_ACTIVATOR_CLSID,
    NODE: node,
    SCRIPT: script,
    ...(hasCommand ? { COMMAND: command } : {}),
    ...(build.electron === undefined ? {} : { ELECTRON: 1 }),
    ...(build.compress ? { COMPRESS: 1 } : {}),
    ...(isSigned
      ? { SIGN_NODE: process.execPath, SIGN_SCRIPT: join(ROOT, 'scripts/installer/signing.ts') }
      : {}),
  }
  const options = Object.entries(definitions).map(([name, value]) => `-D${name}=${value}`)
  const flags = [
    '-V2',
    '-WX',
    '-INPUTCHARSET',
    'UTF8',
    ...options,
    join(ROOT, 'installers/windows/askee.nsi'),
  ]
  if (isSigned && hasCommand) signWindowsFile(command)
  if (isSigned) signWindowsFolder(app)
  else process.stderr.write('This installer is not signed, so Smart App Control blocks it.\n')
  const env = isSigned ? { ...process.env, NSISDIR: copyNsisWithSignedPlugins(build.stage) } : process.env
  execFileSync(findMakensis(), flags, { env, stdio: ['ignore', 2, 2] })
  if (isSigned) signWindowsFile(file)
  return [file]
}

/** The installer unpacks NSIS's plugins and loads them, so they need signatures too. */
function copyNsisWithSignedPlugins(stage: string): string {
  const information = spawnSync(findMakensis(), ['-HDRINFO'], { encoding: 'utf8' }).stdout
  const [, original] = /NSISDIR=([^,\r\n]+)/.exec(information) ?? []
  if (original === undefined) throw new Error('makensis -HDRINFO does not name its folder')
  const copy = join(stage, 'nsis')
  cpSync(original, copy, { recursive: true, dereference: true })
  signWindowsFolder(join(copy, 'Plugins'))
  return copy
}

function findMakensis(): string {
  const found = ['makensis', join(process.env['ProgramFiles(x86)'] ?? '/', 'NSIS/makensis.exe')].find(
    (path) => spawnSync(path, ['-VERSION']).status === 0,
  )
  if (found !== undefined) return found
  throw new Error(
    'NSIS is missing (Debian: apt install nsis; Windows: winget install NSIS.NSIS; macOS: brew install makensis)',
  )
}
