import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import type { App } from 'electron'

/** The opt-in setting that starts this app at login. */
export interface LoginItem {
  isSet(): boolean
  set(isWanted: boolean): void
}

/** The option that starts the app without its window. */
export const START_HIDDEN_OPTION = '--hidden'
const LAUNCH_LABEL = 'askee.login'

/** @param command the command line that starts the app */
export function createLoginItem(
  app: App,
  command: readonly string[],
  platform = process.platform,
): LoginItem {
  // Start hidden: the window opens only when the user asks for it.
  const args = [START_HIDDEN_OPTION]
  if (platform === 'linux') {
    const folder = join(process.env.XDG_CONFIG_HOME || join(homedir(), '.config'), 'autostart')
    return createFileItem(join(folder, 'askee.desktop'), formatDesktopEntry([...command, ...args]))
  }
  // Windows finds the entry by its arguments. macOS ignores them, and reports `wasOpenedAtLogin` instead.
  const system: LoginItem = {
    isSet: () => app.getLoginItemSettings({ args }).openAtLogin,
    set: (isWanted) => app.setLoginItemSettings({ openAtLogin: isWanted, args }),
  }
  if (platform !== 'darwin') return system
  // A login item may fail silently unless the app is notarized. A launch agent replaces the item that earlier versions set.
  const agent = createFileItem(
    join(homedir(), `Library/LaunchAgents/${LAUNCH_LABEL}.plist`),
    formatLaunchAgent([...command, ...args]),
  )
  return {
    isSet: () => agent.isSet() || system.isSet(),
    set(isWanted) {
      agent.set(isWanted)
      system.set(false)
    },
  }
}

function createFileItem(file: string, content: string): LoginItem {
  return {
    isSet: () => existsSync(file),
    set(isWanted) {
      if (!isWanted) return rmSync(file, { force: true })
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(file, content)
    },
  }
}

function formatLaunchAgent(command: readonly string[]): string {
  const strings = command.map(
    (part) => `<string>${part.replace(/[&<>]/g, (c) => `&#${c.charCodeAt(0)};`)}</string>`,
  )
  return `<?xml version="1.0" encoding="UTF-8"?>
<plist version="1.0"><dict>
<key>Label</key><string>${LAUNCH_LABEL}</string>
<key>ProgramArguments</key><array>${strings.join('')}</array>
<key>ProcessType</key><string>Interactive</string>
<key>RunAtLoad</key><true/>
</dict></plist>
`
}

/** Returns a Linux autostart file for the command, quoted as the Desktop Entry Specification requires. */
export function formatDesktopEntry(command: readonly string[]): string {
  const quoted = command.map((part) => `"${part.replace(/["`$\\]/g, '\\$&').replace(/%/g, '%%')}"`)
  const exec = quoted.join(' ').replace(/\\/g, '\\\\')
  return `[Desktop Entry]\nType=Application\nName=Askee\nExec=${exec}\nX-GNOME-Autostart-enabled=true\n`
}
