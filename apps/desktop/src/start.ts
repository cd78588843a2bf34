import { join, resolve } from 'node:path'
import { createControlClient } from '@askee/client'
import { locateInstalledNode } from './agent/command.ts'
import { resolveAgentLaunchSettings } from './agent/program.ts'
import { isTemporaryLocation, offerMove } from './applications-folder.ts'
import { extractCrashCount } from './crash-recovery.ts'
import type { ElectronApi } from './electron.ts'
import { APP_ID } from './identity.ts'
import { createLoginItem } from './login-item.ts'
import { findOptionProblem, USAGE_EXIT_CODE } from './options.ts'
import { runSelfTest, SELF_TEST_OPTION } from './self-test/checks.ts'
import { type DesktopApp, runDesktopApp } from './shell.ts'

/**
 * Reads the command line, and runs the app or its self-test. Only a normal start registers anything with the system.
 * @param folder the folder of the built app
 */
export async function startDesktopApp(
  electron: ElectronApi,
  folder: string,
): Promise<DesktopApp | undefined> {
  const { app } = electron
  const { isPackaged } = app
  const self = isPackaged ? [process.execPath] : process.argv.slice(0, 2)
  const { args, crashes } = extractCrashCount(process.argv.slice(self.length))
  const program = resolveAgentLaunchSettings(process.resourcesPath, args)
  const socket = join(program.dataDirectory, 'control.sock')
  const init = { program, socket, folder, self, args, crashes }
  // The window loads only the agent's page, which does not justify a network process. The feature has had two names.
  app.commandLine.appendSwitch('enable-features', 'NetworkServiceInProcess,NetworkServiceInProcess2')
  // The spell checker would download dictionaries from Google.
  app.on('session-created', (session) => {
    session.setSpellCheckerEnabled?.(false)
    session.setSpellCheckerLanguages([])
  })

  const selfTest = args.find((one) => one.startsWith(SELF_TEST_OPTION))?.slice(SELF_TEST_OPTION.length)
  if (selfTest !== undefined) {
    app.setPath('userData', join(selfTest, 'app'))
    const desktop = await runDesktopApp(electron, { ...init, node: null, atLogin: null })
    if (desktop !== undefined) await runSelfTest(electron, desktop, selfTest)
    return desktop
  }

  // The default, `Askee`, would be the agent's data directory `askee`, because macOS ignores case.
  if (process.platform === 'darwin') app.setPath('userData', join(app.getPath('appData'), APP_ID))
  const problem = await findOptionProblem(args, createControlClient(socket))
  if (problem !== undefined) {
    // On Linux, this prints to standard error until the app is ready.
    electron.dialog.showErrorBox('Askee', problem)
    return void app.exit(USAGE_EXIT_CODE)
  }
  const isTemporary = isTemporaryLocation(process.execPath)
  if (isTemporary && (await offerMove(electron))) return undefined
  // A checkout is started through npm, which a login item cannot do.
  const data = args.includes('--data') ? resolve(program.dataDirectory) : undefined
  const atLogin = isPackaged && !isTemporary ? createLoginItem(app, self, undefined, undefined, data) : null
  const node = isPackaged ? locateInstalledNode(process.resourcesPath) : null
  const desktop = await runDesktopApp(electron, { ...init, node, atLogin })
  if (desktop === undefined) return undefined
  // On Linux the package's desktop entry registers the scheme, and this call would block on shell scripts.
  if (process.platform !== 'linux') app.setAsDefaultProtocolClient('askee', process.execPath, self.slice(1))
  // The launch agent holds the app's path, which changes when the user moves the app.
  if (process.platform === 'darwin' && atLogin?.isSet()) atLogin.set(true)
  return desktop
}
