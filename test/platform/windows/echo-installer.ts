/** The real installer around a test script in place of Askee, which takes seconds to build instead of minutes. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { locateBundledCommand } from '../../../apps/desktop/src/agent/command.ts'
import { DIST_DIRECTORY } from '../../../scripts/installer/build.ts'
import { windowsBuilder } from '../../../scripts/installer/windows.ts'
import { NODE_FOLDER, WINE_DRIVE_DIRECTORY } from './wine.ts'

export const ECHO_INSTALLER_PATH = join(WINE_DRIVE_DIRECTORY, 'echo-setup.exe')
/** Prints its arguments, and runs the code in the variable `THEN`. */
const SCRIPT = `const [fs, child_process] = ['fs', 'child_process'].map(process.getBuiltinModule)
console.log(JSON.stringify(process.argv.slice(2)))
eval(process.env.THEN ?? '')`

export async function prepareEchoInstaller(): Promise<void> {
  const target = { platform: 'win32', arch: 'x64' } as const
  const stage = mkdtempSync(join(WINE_DRIVE_DIRECTORY, 'echo-'))
  const [node, script] = locateBundledCommand(stage, target)
  cpSync(join(NODE_FOLDER, 'node.exe'), node)
  for (const folder of [dirname(script), DIST_DIRECTORY]) mkdirSync(folder, { recursive: true })
  writeFileSync(script, SCRIPT)
  const agent = join(stage, 'askee')
  const [built = ''] = await windowsBuilder.pack({
    target,
    stage,
    agent,
    electron: undefined,
    compress: false,
  })
  cpSync(built, ECHO_INSTALLER_PATH)
  for (const path of [built, stage]) rmSync(path, { recursive: true })
}
