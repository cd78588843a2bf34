/** The Windows installer, which NSIS compiles on any system. */
import { spawnSync } from 'node:child_process'
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { Data, NtExecutable, NtExecutableResource, Resource } from 'resedit'
import { bundledCommand } from '../../apps/desktop/src/agent/command.ts'
import { APP_ID } from '../../apps/desktop/src/identity.ts'
import {
  addApp,
  type Build,
  copyElectron,
  ICON,
  installerName,
  ROOT,
  run,
  type System,
  VERSION,
} from './build.ts'

export const windows: System = { platform: 'win32', architectures: ['x64'], checkTools: findMakensis, pack }

async function pack(build: Build): Promise<string[]> {
  const app = join(build.stage, 'app')
  const icon = new Data.IconFile()
  icon.icons.push({ data: Data.RawIconItem.from(readFileSync(ICON), 256, 256, 32) })
  if (build.electron !== undefined) {
    const program = await copyElectron(build.electron, app)
    writeFileSync(join(app, 'Askee.exe'), rebrand(readFileSync(program), icon))
    rmSync(program)
  }
  addApp(join(app, 'resources'), build.agent)
  writeFileSync(join(app, 'askee.ico'), Buffer.from(icon.generate()))
  for (const name of ['LICENSE-APACHE', 'LICENSE-MIT']) cpSync(join(ROOT, name), join(app, name))
  const [node, script] = bundledCommand(join(app, 'resources'), build.target).map((path) =>
    relative(app, path).replaceAll(sep, '\\'),
  )
  const file = `${installerName(build)}-setup.exe`
  const definitions = {
    APP: app,
    OUT: file,
    VERSION,
    APP_ID,
    NODE: node,
    SCRIPT: script,
    ...(build.electron === undefined ? {} : { ELECTRON: 1 }),
    ...(build.compress ? { COMPRESS: 1 } : {}),
  }
  const options = Object.entries(definitions).map(([name, value]) => `-D${name}=${value}`)
  run(
    findMakensis(),
    '-V2',
    '-WX',
    '-INPUTCHARSET',
    'UTF8',
    ...options,
    join(ROOT, 'installers/windows/askee.nsi'),
  )
  return [file]
}

/** Replaces Electron's icon and name, which the taskbar, the Task Manager and the firewall's prompt show. */
function rebrand(bytes: Buffer, { icons }: Data.IconFile): Buffer {
  const program = NtExecutable.from(bytes, { ignoreCert: true })
  const resources = NtExecutableResource.from(program)
  const images = icons.map(({ data }) => data)
  for (const { id, lang } of Resource.IconGroupEntry.fromEntries(resources.entries).slice(0, 1))
    Resource.IconGroupEntry.replaceIconsForResource(resources.entries, id, lang, images)
  for (const info of Resource.VersionInfo.fromEntries(resources.entries)) {
    const names = {
      ProductName: 'Askee',
      FileDescription: 'Askee',
      CompanyName: 'Askee',
      OriginalFilename: 'Askee.exe',
    }
    for (const language of info.getAllLanguagesForStringValues()) {
      info.setStringValues(language, names)
      info.setFileVersion(VERSION, language.lang)
      info.setProductVersion(VERSION, language.lang)
    }
    info.outputToResourceEntries(resources.entries)
  }
  resources.outputResource(program)
  return Buffer.from(program.generate())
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
