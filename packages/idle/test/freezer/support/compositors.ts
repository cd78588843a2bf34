/** Real Wayland compositors without a screen, each with a way to simulate input. */
import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { systemTimers } from '@askee/core'
import { expect, onTestFinished, vi } from 'vitest'
import { DBusConnection } from '../../../src/profile/input/index.ts'

export interface Compositor {
  readonly program: string
  /** Name of the input adapter that supports this compositor. */
  readonly adapter: string
  readonly args: readonly string[]
  /** Resolves to a function that simulates input. Rejects if the compositor is not ready yet. */
  input(runtime: string): Promise<() => Promise<unknown>>
}

/** The unprivileged user for sway, which refuses to run as root. Undefined unless the tests run as root. */
const SWAY_USER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined

export const SWAY_COMPOSITOR: Compositor = {
  program: 'sway',
  adapter: 'wayland',
  args: ['--config', 'sway.conf'],
  async input(runtime) {
    const env = { PATH: process.env.PATH, XDG_RUNTIME_DIR: runtime, WAYLAND_DISPLAY: 'wayland-1' }
    const type = (...args: string[]) => promisify(execFile)('wtype', args, { env })
    await type('-s', '1')
    return () => type('-k', 'Shift_L')
  },
}

export const GNOME_COMPOSITOR: Compositor = {
  program: 'mutter',
  adapter: 'gnome',
  args: ['--headless', '--wayland', '--no-x11', '--virtual-monitor', '320x240'],
  async input() {
    const bus = new DBusConnection('session', systemTimers)
    onTestFinished(() => bus.close())
    const destination = 'org.gnome.Mutter.RemoteDesktop'
    const manager = { destination, path: '/org/gnome/Mutter/RemoteDesktop', interface: destination }
    const [path] = (await bus.call({ ...manager, member: 'CreateSession' })) ?? []
    const session = { destination, path: String(path), interface: `${destination}.Session` }
    expect(await bus.call({ ...session, member: 'Start' })).not.toBeNull()
    return () =>
      bus.call({ ...session, member: 'NotifyPointerMotionRelative', signature: 'dd', body: [1, 1] })
  },
}

export const isInstalled = (program: string): boolean => spawnSync('which', [program]).status === 0

/**
 * Gives this process the environment that a systemd user unit has before login: a runtime directory and a session bus, but no
 * display. Returns the runtime directory.
 */
export async function simulateSystemdUserUnit(): Promise<string> {
  const runtime = mkdtempSync(join(tmpdir(), 'askee-session-'))
  for (const name of ['DISPLAY', 'WAYLAND_DISPLAY', 'XAUTHORITY']) vi.stubEnv(name, undefined)
  const address = `unix:path=${runtime}/bus`
  vi.stubEnv('XDG_RUNTIME_DIR', runtime)
  vi.stubEnv('DBUS_SESSION_BUS_ADDRESS', address)
  vi.stubEnv('DBUS_SYSTEM_BUS_ADDRESS', '')
  // Without service folders, so that a compositor starts no other programs.
  const policy =
    '<policy context="default"><allow send_destination="*"/><allow receive_sender="*"/><allow own="*"/></policy>'
  writeFileSync(join(runtime, 'bus.conf'), `<busconfig><listen>${address}</listen>${policy}</busconfig>`)
  const bus = spawn('dbus-daemon', [`--config-file=${runtime}/bus.conf`, '--print-address'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  onTestFinished(async () => {
    vi.unstubAllEnvs()
    await end(bus)
    rmSync(runtime, { recursive: true, force: true })
  })
  await once(bus.stdout, 'data')
  return runtime
}

/** Starts the compositor as a login would, without changing this process's environment variables. */
export async function startDesktopSession(
  { program, args, input }: Compositor,
  runtime: string,
): Promise<{ touch(): Promise<unknown>; logOut(): Promise<void> }> {
  const user = program === 'sway' ? SWAY_USER : undefined
  if (user) chownSync(runtime, user.uid, user.gid)
  writeFileSync(join(runtime, 'sway.conf'), 'xwayland disable\nswaybg_command -\noutput * mode 320x240\n')
  const { PATH, DBUS_SESSION_BUS_ADDRESS } = process.env
  const child = spawn(program, args, {
    ...user,
    cwd: runtime,
    stdio: 'ignore',
    env: {
      PATH,
      DBUS_SESSION_BUS_ADDRESS,
      DBUS_SYSTEM_BUS_ADDRESS: DBUS_SESSION_BUS_ADDRESS,
      HOME: runtime,
      XDG_RUNTIME_DIR: runtime,
      WLR_BACKENDS: 'headless',
      WLR_RENDERER: 'pixman',
    },
  })
  onTestFinished(() => end(child))
  return {
    touch: await vi.waitFor(() => input(runtime), { timeout: 60_000, interval: 200 }),
    logOut: () => end(child),
  }
}

async function end(child: ChildProcess): Promise<void> {
  if (child.kill()) await once(child, 'exit')
}
