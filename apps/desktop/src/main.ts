import { join } from 'node:path'
import envPaths from 'env-paths'
import { askeeCommand } from './agent/command.ts'
import type { Electron } from './electron.ts'
import { programOf } from './login-item.ts'
import { runShell } from './shell.ts'

/** Only Electron can resolve this module, and no other file imports it. */
declare const require: (name: 'electron') => Electron
declare const __dirname: string

const electron = require('electron')
const isPackaged = electron.app.isPackaged
const args = process.argv.slice(isPackaged ? 1 : 2)
const dataDirectory = optionValue('--data') ?? envPaths('askee', { suffix: '' }).data

void runShell(electron, {
  program: {
    command: askeeCommand((process as { resourcesPath?: string }).resourcesPath ?? ''),
    dataDirectory,
    options: JSON.parse(process.env.ASKEE_AGENT_OPTIONS ?? '[]'),
  },
  socket: join(dataDirectory, 'control.sock'),
  pictures: join(__dirname, 'pictures'),
  self: isPackaged ? [programOf(process.execPath, process.env)] : process.argv.slice(0, 2),
  args,
})

function optionValue(option: string): string | undefined {
  const at = args.indexOf(option)
  return at < 0 ? undefined : args[at + 1]
}
