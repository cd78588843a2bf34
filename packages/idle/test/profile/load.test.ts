import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { totalmem } from 'node:os'
import { afterEach, describe, expect, it } from 'vitest'
import {
  otherProgramsMemoryPercent,
  readCpuTicks,
  readProcessTreeMemory,
} from '../../src/profile/linux/load.ts'
import { otherProgramsCpuPercent } from '../../src/profile/load/cpu.ts'

const MIB = 1024 ** 2
const children: ChildProcess[] = []
afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL')
})

/**
 * Runs `code` in the child of a new process, as the agent runs tasks, and returns the parent's ID once the child prints a line.
 * The test's own process is unfit for measuring: it collects the garbage of earlier tests at any time.
 */
async function start(code: string): Promise<number> {
  const inner = `require('child_process').spawn(process.execPath, ['-e', ${JSON.stringify(code)}], { stdio: 'inherit' })`
  const child = spawn(process.execPath, ['-e', `process.stdin.resume(); ${inner}`], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  children.push(child)
  await once(child.stdout, 'data')
  return child.pid as number
}

describe.skipIf(process.platform !== 'linux')('the load of other programs', () => {
  it('GOV-1 excludes the memory of our tasks', async () => {
    const pid = await start(
      `globalThis.much = Buffer.alloc(${300 * MIB}, 1); console.log('has it'); process.stdin.on('end', () => process.exit()).resume()`,
    )
    expect(readProcessTreeMemory(pid)).toBeGreaterThan(300 * MIB)
    expect(readProcessTreeMemory(pid)).toBeLessThan(600 * MIB)
    // Other programs allocate between two readings, so only extreme values have a known result.
    expect(otherProgramsMemoryPercent(0)).toBeGreaterThan(0)
    expect(otherProgramsMemoryPercent(totalmem())).toBe(0)
  })

  it('GOV-1 excludes the CPU time of our tasks', async () => {
    const pid = await start(
      "while (process.cpuUsage().user < 500_000); console.log('done'); process.stdin.on('end', () => process.exit()).resume()",
    )
    expect(readCpuTicks(pid)?.own).toBeGreaterThanOrEqual(50)
    const before = { all: 1000, busy: 300, own: 100 }
    expect(otherProgramsCpuPercent(before, { all: 1200, busy: 450, own: 200 })).toBe(25)
  })
})
