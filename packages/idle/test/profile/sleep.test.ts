import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { silentLogger, systemTimers, type Timers } from '@askee/core'
import { overrideMethods, VirtualTime } from '@askee/core/testing'
import { Message, sessionBus } from '@jellybrick/dbus-next'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createCommandSleepLock } from '../../src/profile/sleep/command.ts'
import { createSleepInhibitor } from '../../src/profile/sleep/inhibitor.ts'
import { createLinuxSleepLock } from '../../src/profile/sleep/linux.ts'
import { createWindowsSleepLock } from '../../src/profile/sleep/windows.ts'
import { loadLibrary } from '../../src/profile/system/library.ts'
import { isInstalled, simulateSystemdUserUnit } from '../freezer/support/compositors.ts'
import { createFakeLibraryLoader } from './fake-library.ts'

const GNOME = 'org.gnome.SessionManager'

it('GOV-8 keeps the machine awake only while that is wanted and it is on mains power', async () => {
  let check = (): void => {}
  const timers = overrideMethods<Timers>(systemTimers, {
    every(_period, run) {
      check = run
      return () => {}
    },
  })
  const lock = { acquire: async () => true, release: vi.fn() }
  const battery = vi.fn<() => number | 'mains'>(() => 'mains')
  const { set, state } = createSleepInhibitor({ timers, logger: silentLogger, lock, battery }, 'tests')
  set(true)
  await expect.poll(state).toBe('held')
  battery.mockReturnValueOnce(80)
  check()
  await expect.poll(state).toBe('battery')
  expect(lock.release).toHaveBeenCalledTimes(1)
  check()
  await expect.poll(state).toBe('held')
  set(false)
  await expect.poll(state).toBe('off')
  expect(lock.release).toHaveBeenCalledTimes(2)
})

it('CMP-21 keeps one lock for campaigns that follow each other', async () => {
  const [timers, lock] = [new VirtualTime(), { acquire: vi.fn(async () => true), release: vi.fn() }]
  const { set } = createSleepInhibitor(
    { timers, logger: silentLogger, lock, battery: () => 'mains' },
    'tests',
  )
  for (let round = 0; round < 3; round++) {
    set(true)
    set(false, 1000)
    await timers.advance(900)
  }
  expect([lock.acquire.mock.calls.length, lock.release.mock.calls.length]).toEqual([1, 0])
  await timers.advance(100)
  expect(lock.release).toHaveBeenCalledTimes(1)
})

it('GOV-8 keeps Windows awake until the last lock is released, and lets its display turn off', async () => {
  const SetThreadExecutionState = vi.fn(() => 1)
  const load = createFakeLibraryLoader({ SetThreadExecutionState })
  const locks = [createWindowsSleepLock(load), createWindowsSleepLock(load)]
  for (const lock of locks) expect(await lock.acquire()).toBe(true)
  for (const lock of locks) {
    expect(SetThreadExecutionState).toHaveBeenLastCalledWith(0x8000_0001)
    lock.release()
  }
  expect(SetThreadExecutionState).toHaveBeenLastCalledWith(0x8000_0000)
})

it('GOV-8 gets a sleep lock from Windows', async ({ skip }) => {
  skip(process.platform !== 'win32', 'only for Windows')
  const lock = createWindowsSleepLock(loadLibrary)
  expect(await lock.acquire()).toBe(true)
  lock.release()
})

it.each(['askee-missing-program', 'false'])(
  'GOV-8 holds no lock if its program fails (%s)',
  async (program) => {
    expect(await createCommandSleepLock(program, []).acquire()).toBe(false)
  },
)

/** Starts a fake power manager on the test's session bus. */
async function startPowerManager(owned: readonly string[]) {
  const bus = sessionBus()
  onTestFinished(() => bus.disconnect())
  const calls: Message[] = []
  bus.addMethodHandler((call: Message) => {
    calls.push(call)
    bus.send(Message.newMethodReturn(call, 'u', [calls.length]))
    return true
  })
  for (const name of owned) await bus.requestName(name, 0)
  const daemon = { destination: 'org.freedesktop.DBus', path: '/', interface: 'org.freedesktop.DBus' }
  /** The arguments of the locks whose callers are still connected. */
  const locks = async (): Promise<unknown[]> => {
    const names = (await bus.call(new Message({ ...daemon, member: 'ListNames' })))?.body[0] as unknown[]
    return calls.filter(({ sender }) => names.includes(sender)).map(({ body }) => body)
  }
  return { locks, quit: () => Promise.all(owned.map((name) => bus.releaseName(name))) }
}

/** Installs a fake `systemd-inhibit`. Returns a function that reports whether it has an idle lock. */
function installLogindCommand(folder: string): () => boolean {
  const script = '#!/bin/sh\ntouch "$0$1"; "$4"; rm "$0$1"\n'
  writeFileSync(join(folder, 'systemd-inhibit'), script, { mode: 0o755 })
  vi.stubEnv('PATH', `${folder}:${process.env.PATH}`)
  return () => existsSync(join(folder, 'systemd-inhibit--what=idle'))
}

describe.skipIf(process.platform !== 'linux' || !isInstalled('dbus-daemon'))(
  'the sleep lock on Linux',
  () => {
    it.each([
      [[GNOME], ['Askee', 0, 'tests', 4]],
      [
        ['org.kde.Solid.PowerManagement', 'org.freedesktop.PowerManagement'],
        ['Askee', 'tests'],
      ],
    ])('GOV-8 is taken once from %s, and again after its restart', async (name, args) => {
      await simulateSystemdUserUnit()
      const lock = createLinuxSleepLock(systemTimers, 'tests')
      const first = await startPowerManager(name)
      expect([await lock.acquire(), await lock.acquire()]).toEqual([true, true])
      expect(await first.locks()).toEqual([args])
      await first.quit()
      const second = await startPowerManager(name)
      await lock.acquire()
      expect(await second.locks()).toEqual([args])
      lock.release()
      await expect.poll(second.locks).toEqual([])
    })

    it('GOV-8 comes from logind only until a desktop starts, so that the screen still locks', async () => {
      const runtime = await simulateSystemdUserUnit()
      const isLocked = installLogindCommand(runtime)
      const lock = createLinuxSleepLock(systemTimers, 'tests', () => [])
      onTestFinished(() => lock.release())
      expect([await lock.acquire(), isLocked()]).toEqual([true, true])
      writeFileSync(join(runtime, 'wayland-0'), '')
      expect(await lock.acquire()).toBe(false)
      await expect.poll(isLocked).toBe(false)
    })

    it('GOV-8 is not taken from Xfce, which would leave the screen unlocked', async () => {
      writeFileSync(join(await simulateSystemdUserUnit(), 'wayland-0'), '')
      const xfce = await startPowerManager(['org.xfce.PowerManager', 'org.freedesktop.PowerManagement'])
      const lock = createLinuxSleepLock(systemTimers, 'tests')
      onTestFinished(() => lock.release())
      expect([await lock.acquire(), await xfce.locks()]).toEqual([false, []])
    })

    it("GOV-8 is unavailable at GNOME's login screen", async () => {
      installLogindCommand(await simulateSystemdUserUnit())
      const lock = createLinuxSleepLock(systemTimers, 'tests', () => [
        { name: 'gsd-power', executable: null },
      ])
      onTestFinished(() => lock.release())
      expect(await lock.acquire()).toBe(false)
    })

    it('GOV-8 ends when its process is killed', async () => {
      const isLocked = installLogindCommand(await simulateSystemdUserUnit())
      const code = `
      const { createLinuxSleepLock } = await import('${new URL('../../src/profile/sleep/linux.ts', import.meta.url)}')
      console.log(await createLinuxSleepLock({ after: () => () => {} }, 'tests', () => []).acquire())`
      const child = spawn(process.execPath, ['--input-type=module', '-e', code])
      onTestFinished(() => void child.kill())
      await once(child.stdout, 'data')
      expect(isLocked()).toBe(true)
      child.kill('SIGKILL')
      await expect.poll(isLocked).toBe(false)
    })
  },
)
