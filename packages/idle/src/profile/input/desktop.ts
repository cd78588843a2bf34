import { existsSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { listDirectory } from '../linux/files.ts'
import { type DBusConnection, readProperty } from './bus.ts'

/** This user's graphical session on Linux: the path of its Wayland socket, or the name of its X display. */
export interface DesktopSession {
  readonly kind: 'wayland' | 'x11'
  readonly address: string
}

type Environment = Readonly<Record<string, string | undefined>>

/** Matches a local X display. Input on a remote display happens at another machine. */
const LOCAL_DISPLAY = /^(?:unix)?:(\d+)/
const X_SOCKETS = '/tmp/.X11-unix'
const SYSTEMD = 'org.freedesktop.systemd1'

/**
 * Finds the user's current graphical session. Sets `XAUTHORITY` if the session's X display needs that variable. The agent's own
 * environment variables are not enough, because a systemd unit starts before the desktop and outlives it.
 * @param bus the session bus
 */
export async function findDesktopSession(bus: DBusConnection): Promise<DesktopSession | null> {
  const own = desktopIn(process.env)
  if (own !== null) return own
  // Wayland sockets are found without systemd, so servers need not ask it.
  const exported = listDirectory(X_SOCKETS).length > 0 ? await systemdEnvironment(bus) : {}
  const found = desktopIn(exported)
  // The X client library reads only this variable.
  if (found?.kind === 'x11' && exported.XAUTHORITY) process.env.XAUTHORITY = exported.XAUTHORITY
  if (found !== null) return found
  // In a container, an X server may be reachable without a socket file.
  const { DISPLAY = '', WAYLAND_DISPLAY } = process.env
  const isX11 = LOCAL_DISPLAY.test(DISPLAY) && !WAYLAND_DISPLAY
  return newestWayland() ?? (isX11 ? { kind: 'x11', address: DISPLAY } : null)
}

/** Returns the session that the variables name. Wayland takes precedence, because XWayland sees only input to X programs. */
function desktopIn({ WAYLAND_DISPLAY, DISPLAY = '', XAUTHORITY }: Environment): DesktopSession | null {
  if (WAYLAND_DISPLAY) {
    const address = resolve(process.env.XDG_RUNTIME_DIR ?? '/', WAYLAND_DISPLAY)
    if (existsSync(address)) return { kind: 'wayland', address }
  }
  const number = LOCAL_DISPLAY.exec(DISPLAY)?.[1]
  const isRunning = number !== undefined && existsSync(`${X_SOCKETS}/X${number}`)
  return isRunning && (!XAUTHORITY || existsSync(XAUTHORITY)) ? { kind: 'x11', address: DISPLAY } : null
}

/** Finds a Wayland socket without systemd. It takes the newest socket, because crashed compositors leave old sockets behind. */
function newestWayland(): DesktopSession | null {
  const folder = process.env.XDG_RUNTIME_DIR
  if (!folder) return null
  const created = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0
  const [address] = listDirectory(folder)
    .filter((name) => /^wayland-\d+$/.test(name))
    .map((name) => join(folder, name))
    .sort((a, b) => created(b) - created(a))
  return address === undefined ? null : { kind: 'wayland', address }
}

/** The variables that the desktop exported to the user's service manager. */
async function systemdEnvironment(bus: DBusConnection): Promise<Environment> {
  const lines = await readProperty(bus, SYSTEMD, `${SYSTEMD}.Manager`, 'Environment')
  if (!Array.isArray(lines)) return {}
  return Object.fromEntries(lines.map((line) => String(line).split(/=(.*)/s)))
}
