import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { systemTimers } from '@askee/core'
import { expect, it, onTestFinished } from 'vitest'
import { createMacosProcessTable } from '../../src/freezer/control/macos.ts'
import { openProcess } from '../../src/freezer/index.ts'
import { createFakeLibraryLoader } from '../profile/fake-library.ts'

const MIB = 1024 * 1024

it('GOV-5 GOV-7 measures, suspends, resumes and kills another process', async () => {
  const child = spawn(process.execPath, [
    '--eval',
    `globalThis.kept = Buffer.alloc(${200 * MIB}, 1); for (;;);`,
  ])
  onTestFinished(() => void child.kill('SIGKILL'))
  const [first, second] = [openProcess(child.pid!)!, openProcess(child.pid!)!]
  const cpuTime = () => first.sample()?.cpuTime ?? Number.NaN
  await expect.poll(() => first.sample()?.residentBytes).toBeGreaterThan(200 * MIB)
  expect(first.sample()?.peakBytes).toBeLessThan(400 * MIB)
  first.suspend()
  second.suspend()
  await expect.poll(() => first.isRunning()).toBe(false)
  const before = cpuTime()
  await systemTimers.sleep(200)
  expect(cpuTime() - before).toBeLessThanOrEqual(20)
  second.resume()
  await expect.poll(cpuTime).toBeGreaterThan(before + 50)
  first.suspend()
  second.kill()
  await once(child, 'exit')
  for (const control of [first, second]) control.close()
  expect(first.sample()).toBeNull()
})

it('GOV-7 converts CPU time from Apple silicon clock ticks to milliseconds', () => {
  const table = createMacosProcessTable(
    createFakeLibraryLoader({
      mach_timebase_info: (timebase: Uint32Array) => timebase.set([125, 3]),
      proc_pid_rusage(pid: number, _flavor: number, usage: Buffer) {
        const fields = { 16: 24_000_000, 24: 12_000_000, 72: 5 * MIB, 240: 9 * MIB }
        for (const [offset, value] of Object.entries(fields))
          usage.writeBigUInt64LE(BigInt(value), Number(offset))
        return pid === 7 ? 0 : -1
      },
    }),
  )
  expect(table.sample(7)).toEqual({ cpuTime: 1500, residentBytes: 5 * MIB, peakBytes: 9 * MIB })
  expect(table.sample(8)).toBeNull()
})
