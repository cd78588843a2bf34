import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import type { App } from 'electron'

/** The opt-in setting that starts this app at login. */
export interface LoginItem {
  isSet(): boolean
  set(isWanted: boolean): void
}

/** The option that starts the app without its window. */
export const START_HIDDEN_OPTION = '--hidden'

/** @param command the command line that starts the app */
export function createLoginItem(
  app: App,
  command: readonly string[],
  platform = process.platform,
): LoginItem {
  if (platform !== 'linux') {
    // Windows finds the entry by its arguments. macOS ignores them, and reports `wasOpenedAtLogin` instead.
    const args = [START_HIDDEN_OPTION]
    return {
      isSet: () => app.getLoginItemSettings({ args }).openAtLogin,
      set: (isWanted) => app.setLoginItemSettings({ openAtLogin: isWanted, args }),
    }
  }
  const folder = join(process.env.XDG_CONFIG_HOME || join(homedir(), '.config'), 'autostart')
  const file = join(folder, 'askee.desktop')
  return {
    isSet: () => existsSync(file),
    set(isWanted) {
      if (!isWanted) return rmSync(file, { force: true })
      mkdirSync(folder, { recursive: true })
      // Start hidden: the window opens only when the user asks for it.
      writeFileSync(file, formatDesktopEntry([...command, START_HIDDEN_OPTION]))
    },
  }
}

/** Returns a Linux autostart file for the command, quoted as the Desktop Entry Specification requires. */
export function formatDesktopEntry(command: readonly string[]): string {
  const quoted = command.map((part) => `"${part.replace(/["`$\\]/g, '\\$&').replace(/%/g, '%%')}"`)
  const exec = quoted.join(' ').replace(/\\/g, '\\\\')
  return `[Desktop Entry]\nType=Application\nName=Askee\nExec=${exec}\nX-GNOME-Autostart-enabled=true\n`
}
