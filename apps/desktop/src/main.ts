import { join } from 'node:path'
import { locateInstalledNode } from './agent/command.ts'
import { resolveAgentLaunchSettings } from './agent/program.ts'
import { extractCrashCount } from './crash-recovery.ts'
import type { ElectronApi } from './electron.ts'
import { APP_ID } from './identity.ts'
import { runDesktopApp } from './shell.ts'

/** Loads the `electron` module, which exists only inside Electron. Other files import only its types. */
declare const require: (name: 'electron') => ElectronApi
declare const __dirname: string

const electron = require('electron')
const { isPackaged } = electron.app
const { args, crashes } = extractCrashCount(process.argv.slice(isPackaged ? 1 : 2))
const program = resolveAgentLaunchSettings(process.resourcesPath, args)
// The default, `Askee`, would be the agent's data directory `askee`, because macOS ignores case.
if (process.platform === 'darwin')
  electron.app.setPath('userData', join(electron.app.getPath('appData'), APP_ID))

void runDesktopApp(electron, {
  program,
  socket: join(program.dataDirectory, 'control.sock'),
  folder: __dirname,
  self: isPackaged ? [process.execPath] : process.argv.slice(0, 2),
  args,
  crashes,
  node: isPackaged ? locateInstalledNode(process.resourcesPath) : null,
})
