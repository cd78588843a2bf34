import { existsSync, mkdirSync, readFileSync, unlinkSync, writeFileSync } from 'node:fs'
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
const NAME = 'askee'

/** Returns the file that holds a login item. Windows uses the registry instead. */
export function locateLoginFile(name: string, platform = process.platform): string | undefined {
  if (platform === 'darwin') return join(homedir(), `Library/LaunchAgents/${name}.login.plist`)
  const config = process.env.XDG_CONFIG_HOME || join(homedir(), '.config')
  return platform === 'win32' ? undefined : join(config, `autostart/${name}.desktop`)
}

/**
 * @param command the command line that starts the app
 * @param data the data directory, unless it is the default one. An item for another directory does not count as set
 */
export function createLoginItem(
  app: App,
  command: readonly string[],
  platform = process.platform,
  name = NAME,
  data?: string,
): LoginItem {
  // Start hidden: the window opens only when the user asks for it.
  const args = [...(data === undefined ? [] : ['--data', data]), START_HIDDEN_OPTION]
  // Windows finds the entry by its arguments. macOS ignores them, and reports `wasOpenedAtLogin` instead.
  const system: LoginItem = {
    isSet() {
      const { openAtLogin } = app.getLoginItemSettings({ args })
      if (platform !== 'win32' || !openAtLogin) return openAtLogin
      // The entry stays when the user switches it off in Windows' settings. Electron cuts an unquoted path at its first space.
      const paths = [command[0] ?? '', `"${command[0]}"`]
      return paths.some(
        (path) => app.getLoginItemSettings({ path, args }).executableWillLaunchAtLogin !== false,
      )
    },
    set: (isWanted) => app.setLoginItemSettings({ openAtLogin: isWanted, args }),
  }
  const file = locateLoginFile(name, platform)
  if (file === undefined) return system
  if (platform !== 'darwin')
    return createFileItem(file, formatDesktopEntry([...command, ...args]), /"--data" ".*"/)
  // A login item may fail silently unless the app is notarized. A launch agent replaces any such item.
  const agent = createFileItem(
    file,
    formatLaunchAgent(`${name}.login`, [...command, ...args]),
    /--data<\/string>.*/,
  )
  if (name !== NAME) return agent
  return {
    isSet: () => agent.isSet() || system.isSet(),
    set(isWanted) {
      agent.set(isWanted)
      system.set(false)
    },
  }
}

/** @param dataOption matches the part of the file that names a data directory */
function createFileItem(file: string, content: string, dataOption: RegExp): LoginItem {
  const read = (): string | undefined => (existsSync(file) ? readFileSync(file, 'utf8') : undefined)
  const hasSameData = (): boolean => dataOption.exec(read() ?? '')?.[0] === dataOption.exec(content)?.[0]
  return {
    // Linux desktops switch an entry off with one of these lines.
    isSet: () =>
      existsSync(file) &&
      hasSameData() &&
      !/^(?:Hidden=true|X-GNOME-Autostart-enabled=false)/m.test(read() ?? ''),
    set(isWanted) {
      if (!isWanted) return existsSync(file) ? unlinkSync(file) : undefined
      mkdirSync(dirname(file), { recursive: true })
      // macOS notifies the user of each change.
      if (read() !== content) writeFileSync(file, content)
    },
  }
}

function formatLaunchAgent(label: string, command: readonly string[]): string {
  const strings = command.map(
    (part) => `<string>${part.replace(/[&<>]/g, (c) => `&#${c.charCodeAt(0)};`)}</string>`,
  )
  return `<?xml version="1.0" encoding="UTF-8"?>
<plist version="1.0"><dict>
<key>Label</key><string>${label}</string>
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
