import { spawn } from 'node:child_process'
import { silentLogger, systemClock, systemTimers } from '@askee/core'
import { createActivitySignalSampler } from '@askee/idle/profile'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createFreezer, openProcess } from '../../../packages/idle/src/freezer/index.ts'
import { openTestDisplay } from '../../../packages/idle/src/freezer/testing/index.ts'
import {
  GNOME_COMPOSITOR,
  isInstalled,
  SWAY_COMPOSITOR,
  simulateSystemdUserUnit,
  startDesktopSession,
} from '../../../packages/idle/test/freezer/support/compositors.ts'
import { startFakeSystemd } from '../../../packages/idle/test/profile/fake-systemd.ts'

for (const compositor of [SWAY_COMPOSITOR, GNOME_COMPOSITOR]) {
  const { program, adapter } = compositor
  describe.skipIf(![program, 'wtype', 'dbus-daemon'].every(isInstalled))(`on ${program} (needs it)`, () => {
    it('GOV-2 detects input in each desktop session that starts after the agent did', async () => {
      const runtime = await simulateSystemdUserUnit()
      const watch = createActivitySignalSampler({
        clock: systemClock,
        timers: systemTimers,
        datagrams: () => 0,
      })
      onTestFinished(() => watch.close())
      const input = async () => (await watch.read([])).input
      for (let login = 0; login < 2; login++) {
        await expect.poll(input).toBe('nobody')
        const session = await startDesktopSession(compositor, runtime)
        // Wayland reports input only after five idle seconds. The freezer detects it before that.
        await expect
          .poll(async () => Date.now() - Number((await input()) ?? Number.NaN), { interval: 500 })
          .toBeGreaterThan(login === 0 ? 6000 : 0)
        expect(watch.adapters()).toContainEqual({ name: adapter, input: expect.any(Number) })
        if (login === 0) {
          const touched = Date.now()
          await session.touch()
          await expect.poll(input).toBeGreaterThan(touched - 50)
        }
        await session.logOut()
      }
    })

    it('GOV-5 freezes a task on input, and not before', async () => {
      const session = await startDesktopSession(compositor, await simulateSystemdUserUnit())
      const freezer = createFreezer({ timers: systemTimers, logger: silentLogger })
      const task = spawn('sleep', ['1000'], { stdio: 'ignore' })
      onTestFinished(async () => {
        task.kill('SIGKILL')
        await freezer.stop()
      })
      const inputs: number[] = []
      freezer.onInput(() => inputs.push(performance.now()))
      freezer.hold({ pid: task.pid!, kind: 'runner' })
      await expect
        .poll(() => freezer.sights())
        .toContainEqual(expect.objectContaining({ source: adapter, state: 'watched' }))
      // Longer than the time after which a silent compositor means an active user.
      await systemTimers.sleep(1000)
      expect(inputs).toEqual([])
      const touched = performance.now()
      await session.touch()
      await expect.poll(() => inputs.length).toBeGreaterThan(0)
      await expect.poll(() => openProcess(task.pid!)?.isRunning()).toBe(false)
      console.info(`${program}: frozen ${Math.round(inputs[0]! - touched)} ms after the input`)
    })
  })
}

it.skipIf(!['Xvfb', 'dbus-daemon'].every(isInstalled))(
  'GOV-2 GOV-5 detects input on an X display that systemd learns of only after the agent has started',
  async () => {
    await simulateSystemdUserUnit()
    const { exported } = await startFakeSystemd()
    const watch = createActivitySignalSampler({
      clock: systemClock,
      timers: systemTimers,
      datagrams: () => 0,
    })
    const freezer = createFreezer({ timers: systemTimers, logger: silentLogger })
    const task = spawn('sleep', ['1000'], { stdio: 'ignore' })
    const display = await openTestDisplay()
    onTestFinished(async () => {
      watch.close()
      task.kill('SIGKILL')
      await freezer.stop()
      display.close()
    })
    expect((await watch.read([])).input).toBe('nobody')
    exported.push(`DISPLAY=${display.name}`)
    freezer.hold({ pid: task.pid!, kind: 'runner' })
    await expect
      .poll(() => freezer.sights())
      .toContainEqual({ source: 'x11', state: 'watched', detail: display.name })
    const touched = Date.now()
    await expect.poll(() => display.touch().then(() => openProcess(task.pid!)?.isRunning())).toBe(false)
    // The reported time is early by as long as the server takes to answer.
    const asked = Date.now()
    const { input } = await watch.read([])
    expect(input).toBeGreaterThan(touched - (Date.now() - asked) - 50)
  },
)
