import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { systemTimers } from '@askee/core'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { TaskProcesses } from '../../src/freezer/process/tasks.ts'

const WARDEN = `
  process.on('SIGURG', () => console.log('freeze')).on('SIGWINCH', () => console.log('thaw'))
  setInterval(() => undefined, 1000)
  console.log('ready')`

const SIGURG = 1 << 22
const SIGWINCH = 1 << 27

function waitingFor(pid: number | undefined): number {
  return Number.parseInt(
    /^ShdPnd:\s*(\w+)$/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1] ?? '',
    16,
  )
}

describe.skipIf(process.platform !== 'linux')('signals to a warden', () => {
  it('GOV-5 the thaw signal is delayed until the warden has handled a pending freeze signal', async () => {
    const warden = spawn(process.execPath, ['--eval', WARDEN], { stdio: ['ignore', 'pipe', 'inherit'] })
    onTestFinished(() => void warden.kill('SIGKILL'))
    const lines: string[] = []
    createInterface({ input: warden.stdout }).on('line', (line) => lines.push(line))
    await expect.poll(() => lines).toEqual(['ready'])
    const tasks = new TaskProcesses(systemTimers)
    tasks.add({ pid: warden.pid ?? 0, kind: 'warden' })
    // Signals stay pending while it is stopped.
    warden.kill('SIGSTOP')
    await expect.poll(() => readFileSync(`/proc/${warden.pid}/status`, 'latin1')).toMatch(/^State:\tT/m)
    tasks.setAllFrozen(true)
    tasks.setAllFrozen(false)
    // A warden with both signals pending would end up frozen.
    expect(waitingFor(warden.pid) & (SIGURG | SIGWINCH)).toBe(SIGURG)
    warden.kill('SIGCONT')
    await expect.poll(() => lines).toEqual(['ready', 'freeze', 'thaw'])
  })

  it('GOV-5 the thaw signal is delayed while the warden runs, because it may be about to enter its handler', async () => {
    const warden = spawn('sh', ['-c', 'echo; while :; do :; done'], { stdio: ['ignore', 'pipe', 'inherit'] })
    onTestFinished(() => void warden.kill('SIGKILL'))
    await once(warden.stdout, 'data')
    const after = vi.fn(() => () => {})
    const tasks = new TaskProcesses({ ...systemTimers, after })
    tasks.add({ pid: warden.pid ?? 0, kind: 'warden' })
    tasks.setAllFrozen(true)
    expect(waitingFor(warden.pid)).toBe(0)
    tasks.setAllFrozen(false)
    expect(after).toHaveBeenCalledOnce()
  })
})
