import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import type { App } from './electron.ts'

/** The opt-in setting that starts this app at login. */
export interface LoginItem {
  isSet(): boolean
  set(isWanted: boolean): void
}

/** @param command the command line that starts this app */
export function loginItem(app: App, command: readonly string[]): LoginItem {
  if (process.platform !== 'linux') {
    return {
      isSet: () => app.getLoginItemSettings().openAtLogin,
      set: (isWanted) => app.setLoginItemSettings({ openAtLogin: isWanted }),
    }
  }
  const folder = join(process.env.XDG_CONFIG_HOME || join(homedir(), '.config'), 'autostart')
  const file = join(folder, 'askee.desktop')
  return {
    isSet: () => existsSync(file),
    set(isWanted) {
      if (!isWanted) {
        rmSync(file, { force: true })
        return
      }
      mkdirSync(folder, { recursive: true })
      // Start hidden: the window opens only when the user asks for it.
      writeFileSync(file, desktopEntry([...command, '--hidden']))
    },
  }
}

/**
 * A stable path that starts this app. An AppImage runs from a temporary mount, so its own file is used instead, unless `APPIMAGE` was
 * merely inherited from another program.
 * @param path the running executable
 */
export function programOf(path: string, { APPIMAGE, APPDIR }: Readonly<NodeJS.ProcessEnv>): string {
  return APPIMAGE && APPDIR && path.startsWith(`${APPDIR}/`) ? APPIMAGE : path
}

/** Desktop Entry Specification, "The Exec key": arguments in quotes, with four characters escaped. */
export function desktopEntry(command: readonly string[]): string {
  const quoted = command.map((part) => `"${part.replace(/["`$\\]/g, '\\$&').replace(/%/g, '%%')}"`)
  const exec = quoted.join(' ').replace(/\\/g, '\\\\')
  return `[Desktop Entry]\nType=Application\nName=Askee\nExec=${exec}\nX-GNOME-Autostart-enabled=true\n`
}
