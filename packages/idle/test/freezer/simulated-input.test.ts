import { spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { silentLogger, systemTimers } from '@askee/core'
import { expect, it } from 'vitest'
import { createFreezer, SIMULATED_INPUT_SIGNAL } from '../../src/freezer/index.ts'

function listWatchers(): string[] {
  const own = ['--parent', String(process.pid), '--exact', 'askee-freezer']
  return spawnSync('pgrep', own, { encoding: 'utf8' }).stdout.split('\n').filter(Boolean)
}

it.skipIf(process.platform !== 'linux')(
  'GOV-5 GOV-6 the freezer freezes tasks on simulated input, even without a display',
  async ({ onTestFinished }) => {
    // The watcher of an earlier test file may still be exiting.
    const earlier = listWatchers()
    const freezer = createFreezer({ timers: systemTimers, logger: silentLogger })
    const task = spawn('sleep', ['1000'], { stdio: 'ignore' })
    onTestFinished(async () => {
      task.kill('SIGKILL')
      await freezer.stop()
    })
    const inputs: number[] = []
    freezer.onInput((at) => inputs.push(at))
    freezer.hold({ pid: task.pid!, kind: 'runner' })
    const watcher = (): number => Number(listWatchers().find((pid) => !earlier.includes(pid)))
    await expect.poll(watcher).toBeGreaterThan(0)
    process.kill(watcher(), SIMULATED_INPUT_SIGNAL)
    await expect.poll(() => /^State:\tT/m.test(readFileSync(`/proc/${task.pid}/status`, 'latin1'))).toBe(true)
    await expect.poll(() => inputs).toHaveLength(1)
  },
)
