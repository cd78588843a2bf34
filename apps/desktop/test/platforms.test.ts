/** The whole app against a stand-in for Electron on each system. The agent is a stub; test/fixtures/desktop uses real ones. */
import { EventEmitter } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemTimers } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import { getMessages } from '@askee/dashboard/i18n'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { AgentStatus } from '../src/agent/status.ts'
import { TOAST_ACTIVATOR_CLSID } from '../src/identity.ts'
import type { DesktopApp } from '../src/shell.ts'
import { startDesktopApp } from '../src/start.ts'
import { isIconRegistered } from '../src/tray/panel.ts'
import { createElectronStandIn } from './electron-stand-in.ts'

const { tray } = getMessages('en')
const state = { state: 'unused', since: 0, until: null, next: null, reasons: [], running: [] }
const running = (...consents: object[]) =>
  ({
    agent: 'answers',
    state,
    consents,
    expiring: [],
    switches: { quiet: false, pluggedInOnly: false },
  }) as AgentStatus
const expiring = { id: 'c', name: 'Reef', live: false, expires: 1, isTrial: false, continuesForMs: null }
const EXPIRED = 'Your consent for “Reef” has expired.'

const agent = vi.hoisted(() => ({
  current: undefined as never as AgentStatus,
  listener: (_status: AgentStatus): void => undefined,
  set(status: AgentStatus) {
    agent.current = status
    agent.listener(status)
  },
  status: () => agent.current,
  onChange(listener: (status: AgentStatus) => void) {
    agent.listener = listener
    listener(agent.current)
  },
  onReconnect() {},
  close() {},
  poll: async () => undefined,
  start: vi.fn(),
  stop: vi.fn(async () => agent.set({ agent: 'stopped' })),
}))
vi.mock('../src/agent/monitor.ts', () => ({ monitorAgent: () => agent }))
/** The output of `dbus-send` for a last argument. It fails for any other, as do all other programs. */
const bus = vi.hoisted(() => new Map<string, string>())
vi.mock('node:child_process', async (original) => ({
  ...(await original<object>()),
  spawnSync(_program: string, args: readonly string[]) {
    const stdout = bus.get(args.at(-1)?.replace('string:', '') ?? '')
    return { status: stdout === undefined ? 1 : 0, stdout }
  },
}))
vi.mock('../src/spawn-detached.ts', () => ({ spawnDetached: () => ({ on() {} }) }))
vi.mock('@askee/client', async (original) => ({
  ...(await original<object>()),
  createControlClient: () => ({ openWindow: async () => ({ url: 'http://127.0.0.1:1/#login=x' }) }),
}))

let home: string
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'askee-platforms-'))
  for (const name of ['HOME', 'USERPROFILE', 'XDG_CONFIG_HOME']) vi.stubEnv(name, home)
  vi.useFakeTimers()
  // The real ones share state between tests, or escape the fake clock.
  vi.spyOn(systemTimers, 'every').mockImplementation((ms, callback) =>
    clearInterval.bind(null, setInterval(callback, ms)),
  )
  vi.spyOn(systemTimers, 'sleep').mockImplementation((ms) => new Promise((done) => setTimeout(done, ms)))
  vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  vi.clearAllMocks()
  vi.stubEnv('XDG_SESSION_TYPE', 'x11')
  bus.clear()
  agent.current = running()
})
afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
  rmSync(home, { recursive: true })
})

/** Starts the app without a window. `prepare` sets up the system first. */
async function start(
  platform: NodeJS.Platform,
  prepare: (system: ReturnType<typeof createElectronStandIn>['system']) => unknown = () => undefined,
  execPath = '/Applications/Askee.app/Contents/MacOS/Askee',
  options: readonly string[] = [],
) {
  const argv = [execPath, '--hidden', '--data', home, ...options]
  const own = Object.getOwnPropertyDescriptors({ platform, arch: 'x64', execPath, argv, resourcesPath: home })
  vi.stubGlobal('process', Object.create(process, own))
  const standIn = createElectronStandIn(platform, home)
  prepare(standIn.system)
  const desktop = (await startDesktopApp(standIn.electron, home)) as DesktopApp
  await settle()
  return { ...standIn, desktop }
}

async function settle(ms = 1000): Promise<void> {
  await vi.advanceTimersByTimeAsync(ms)
}

describe.each(['darwin', 'win32', 'linux'] as const)('the app on a stand-in for %s', (platform) => {
  it('NET-9 refuses an unknown option', async () => {
    const { desktop, system } = await start(platform, undefined, undefined, ['--relay'])
    expect([desktop, system.exitCode]).toEqual([undefined, 2])
    expect(system.errors).toEqual([expect.stringContaining('Unknown option --relay')])
  })

  it('DSK-7 stops the agent when the system quits the app', async () => {
    const { app, system } = await start(platform)
    app.quit()
    expect(system.hasQuit).toBe(false)
    await settle()
    expect([agent.current.agent, system.hasQuit]).toEqual(['stopped', true])
  })

  it('DSK-7 stops the agent at Cmd+Q or Ctrl+Q', async () => {
    const { system } = await start(platform)
    const items = system.applicationMenu.flatMap(({ submenu }) => (Array.isArray(submenu) ? submenu : []))
    Reflect.apply(
      items.find(({ accelerator }) => accelerator === 'CommandOrControl+Q')?.click as never,
      null,
      [],
    )
    await settle()
    expect([agent.current.agent, system.hasQuit]).toEqual(['stopped', true])
  })

  it('DSK-7 keeps its icon if the agent cannot be stopped', async () => {
    const { app, system } = await start(platform)
    agent.stop.mockRejectedValueOnce(new Error('no answer')).mockRejectedValueOnce(new Error('no answer'))
    app.quit()
    await settle(MINUTE)
    expect([system.hasQuit, system.notices.at(-1)]).toEqual([false, getMessages('en').failed])
  })

  it('DSK-7 quits when a log-out ends the agent at the same moment', async () => {
    const { app, system } = await start(platform)
    agent.stop.mockRejectedValueOnce(new Error('the connection was closed'))
    app.quit()
    await settle(MINUTE)
    expect(system.hasQuit).toBe(true)
  })

  it.each([
    [['--quit'], 'stopped'],
    [['--quit', '--keep-agent'], 'answers'],
  ])('DSK-7 quits with %s, and then the agent is "%s"', async (argv, status) => {
    const { app, system } = await start(platform)
    app.emit('second-instance', {}, argv)
    await settle()
    expect([agent.current.agent, system.hasQuit]).toEqual([status, true])
  })

  it('DSK-1 leaves a stopped agent off after a click on the icon', async () => {
    agent.current = { agent: 'stopped' }
    const { system } = await start(platform)
    system.clickTray()
    await settle()
    expect(agent.start).not.toHaveBeenCalled()
    expect(system.windows).toHaveLength(platform === 'darwin' ? 0 : 1)
  })

  it('DSK-4 repeats a notice until the system has shown it, and reports the refusal in the settings', async () => {
    const { system, desktop } = await start(platform)
    system.mayNotify = false
    agent.set(Object.assign(running(), { expiring: [expiring] }))
    await settle(MINUTE)
    expect(await desktop.bridge.settings()).toMatchObject({ isBlocked: true })
    expect(JSON.stringify(system.trayMenu)).toContain(tray.blocked)
    system.mayNotify = true
    await settle(30 * MINUTE)
    expect(system.notices.filter((title) => title === EXPIRED)).toHaveLength(1)
    expect(await desktop.bridge.settings()).toMatchObject({ isBlocked: false })
  })

  it('DSK-4 hides its windows while it scans the screen', async () => {
    const { system, desktop } = await start(platform)
    await desktop.window.open('join')
    const [link] = await Promise.all([desktop.bridge.scanScreen(), settle()])
    expect(link).toBe(system.codeOnScreen)
    expect(system.windows.map((window) => window.isVisible())).toEqual([true])
  })

  it('DSK-1 switches off the spell checker, which would contact Google', async () => {
    const { session } = await start(platform)
    expect(session.spellChecker).toEqual({ isEnabled: false, languages: [] })
  })

  it('DSK-5 follows the language of the window, and remembers it without reading cookies', async () => {
    await start(platform, (system) => Object.assign(system, { language: 'de' }))
    const { system } = await start(platform)
    expect(JSON.stringify(system.trayMenu)).toContain(getMessages('de').tray.open)
    expect(system.cookieReads).toBe(0)
  })
})

describe('the app on a stand-in for Linux', () => {
  const setPanel = (isRunning: boolean) =>
    bus.set('org.kde.StatusNotifierWatcher', `   boolean ${isRunning}\n`)
  const startOnWayland = () => {
    vi.stubEnv('XDG_SESSION_TYPE', 'wayland').stubEnv('WAYLAND_DISPLAY', 'wayland-0')
    return start('linux')
  }

  it('GOV-10 cancels a download that would take the reserve of the disk that the user chose', async () => {
    const { session, system } = await start('linux')
    const download = (path: string, bytes: number): boolean => {
      const item = Object.assign(new EventEmitter(), {
        getSavePath: () => path,
        getTotalBytes: () => bytes,
        getReceivedBytes: () => 0,
        cancel: vi.fn(),
      })
      session.emit('will-download', {}, item)
      item.emit('updated')
      item.emit('updated')
      return item.cancel.mock.calls.length > 0
    }
    const path = join(home, 'job.crate.zip')
    expect([download(path, 1), download('', 2 ** 50), download(path, 2 ** 50)]).toEqual([false, false, true])
    expect(system.errors).toEqual([tray.notSaved(path)])
  })

  it.each([
    ['creates its icon again when the panel starts later', false],
    ['keeps its icon if the panel was there first', true],
  ])('DSK-7 %s', async (_, wasRunning) => {
    setPanel(wasRunning)
    const { system } = await start('linux')
    const [first] = system.icons
    await settle(5 * MINUTE)
    expect(system.icons[0]).toBe(first)
    setPanel(true)
    await settle(2 * MINUTE)
    expect(system.icons.map((icon) => icon === first)).toEqual([wasRunning])
    expect(JSON.stringify(system.trayMenu)).toContain(tray.open)
  })

  it.each([':1.7', ':1.7/org/chromium/Item', ':1.7@/StatusNotifierItem'])(
    'DSK-6 tells its own icon %s from those of other programs',
    (item) => {
      bus.set('RegisteredStatusNotifierItems', `   variant array [\n string ":1.2"\n string "${item}"\n ]\n`)
      bus.set(':1.2', `   uint32 ${process.pid}0\n`)
      expect(isIconRegistered()).toBe(false)
      bus.set(':1.7', `   uint32 ${process.pid}\n`)
      expect(isIconRegistered()).toBe(true)
    },
  )

  it('DSK-4 announces Wayland’s dialog, and offers other ways if the user cancels it', async () => {
    const { system, desktop } = await startOnWayland()
    system.mayRecordScreen = false
    desktop.perform({ type: 'scan' })
    await settle()
    expect(system.notices).toEqual([tray.scanScreen])
    expect(system.windows.map(({ url }) => url)).toEqual([expect.stringMatching(/to=prompt\/no-screen$/)])
  })

  it('DSK-4 shows its window again if nobody answers Wayland’s dialog', async () => {
    const { system, desktop } = await startOnWayland()
    system.screenDialog = new Promise(() => undefined)
    await desktop.window.open('join')
    const [link] = await Promise.all([desktop.bridge.scanScreen(), settle(2 * MINUTE)])
    expect([link, ...system.windows.map((window) => window.isVisible())]).toEqual([false, true])
  })
})

describe('the app on a stand-in for macOS', () => {
  const launchAgent = (): string => join(home, 'Library/LaunchAgents/askee.login.plist')
  const TRANSLOCATED = '/private/var/folders/x/T/AppTranslocation/1/d/Askee.app/Contents/MacOS/Askee'

  it('DSK-1 is in the Dock only while a window is open', async () => {
    const { system, desktop } = await start('darwin')
    const policies = [system.activationPolicy]
    await desktop.window.open('now')
    policies.push(system.activationPolicy)
    system.windows[0]?.close()
    expect([...policies, system.activationPolicy]).toEqual(['accessory', 'regular', 'accessory'])
  })

  it('DSK-4 explains the permission to record the screen, and makes the system ask for it', async () => {
    const { system, desktop } = await start('darwin', (system) =>
      Object.assign(system, { mayRecordScreen: false }),
    )
    desktop.perform({ type: 'scan' })
    await settle()
    expect(system.hasAskedToRecord).toBe(true)
    expect(system.windows.map(({ url }) => url)).toEqual([expect.stringMatching(/to=prompt\/no-screen$/)])
  })

  it('DSK-4 asks for the permission to notify when the user has agreed', async () => {
    const { system } = await start('darwin')
    expect(system.hasAskedToNotify).toBe(false)
    agent.set(running({ id: 'c', live: true, name: 'Reef' }))
    expect(system.hasAskedToNotify).toBe(true)
  })

  it('DSK-2 offers to move itself out of a temporary folder', async () => {
    const { app, desktop } = await start('darwin', undefined, TRANSLOCATED)
    expect(app.moveToApplicationsFolder).toHaveBeenCalledOnce()
    expect(desktop).toBeUndefined()
  })

  it('DSK-2 does not offer to start at login from the disk image', async () => {
    const decline = (system: object) => Object.assign(system, { dialogAnswer: 1 })
    const { desktop } = await start('darwin', decline, '/Volumes/Askee/Askee.app/Contents/MacOS/Askee')
    expect(await desktop.bridge.settings()).toMatchObject({ startAtLogin: null })
  })

  it('DSK-2 points its launch agent at its new place after a move', async () => {
    mkdirSync(join(launchAgent(), '..'), { recursive: true })
    const command = [TRANSLOCATED, '--data', home, '--hidden'].map((word) => `<string>${word}</string>`)
    writeFileSync(launchAgent(), `<array>${command.join('')}</array>`)
    await start('darwin')
    expect(readFileSync(launchAgent(), 'utf8')).toContain('<string>/Applications/Askee.app/')
  })
})

describe('the app on a stand-in for Windows', () => {
  it('DSK-1 explains the firewall’s prompt once', async () => {
    expect((await start('win32')).system.notices).toEqual([tray.firewall])
    expect((await start('win32')).system.notices).toEqual([])
  })

  it('DSK-1 registers for clicks on notifications under the class that the installer names', async () => {
    const { app } = await start('win32')
    expect(app.setToastActivatorCLSID).toHaveBeenCalledExactlyOnceWith(TOAST_ACTIVATOR_CLSID)
  })

  it('DSK-4 notices that the user has switched off its start at login', async () => {
    const { system, desktop } = await start('win32', undefined, 'C:\\Users\\Ann Lee\\Askee.exe')
    expect(await desktop.bridge.setSettings({ startAtLogin: true })).toMatchObject({ startAtLogin: true })
    system.runKey.isDisabled = true
    expect(await desktop.bridge.settings()).toMatchObject({ startAtLogin: false })
  })
})
