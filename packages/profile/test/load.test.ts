import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { afterEach, describe, expect, it } from 'vitest'
import {
  otherProgramsCpuPercent,
  otherProgramsMemoryPercent,
  readCpuTicks,
  readProcessTreeMemory,
} from '../src/linux/load.ts'

const MIB = 1024 ** 2
const children: ChildProcess[] = []
afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL')
})

/** Starts a grandchild process, as the agent starts tasks. Resolves when it prints a line. */
async function start(code: string): Promise<void> {
  const inner = `require('child_process').spawn(process.execPath, ['-e', ${JSON.stringify(code)}], { stdio: 'inherit' })`
  const child = spawn(process.execPath, ['-e', `process.stdin.resume(); ${inner}`], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  children.push(child)
  await once(child.stdout, 'data')
}

describe.skipIf(process.platform !== 'linux')('the load of other programs', () => {
  it('GOV-1 excludes the memory of our tasks', async () => {
    const before = readProcessTreeMemory(process.pid)
    await start(
      `globalThis.much = Buffer.alloc(${300 * MIB}, 1); console.log('has it'); process.stdin.on('end', () => process.exit()).resume()`,
    )
    expect(readProcessTreeMemory(process.pid) - before).toBeGreaterThan(290 * MIB)
    const [all, others] = [
      otherProgramsMemoryPercent(0),
      otherProgramsMemoryPercent(readProcessTreeMemory(process.pid)),
    ]
    expect(all).toBeGreaterThan(others as number)
  })

  it('GOV-1 excludes the CPU time of our tasks', async () => {
    const before = readCpuTicks(process.pid)
    await start(
      "while (process.cpuUsage().user < 500_000); console.log('done'); process.stdin.on('end', () => process.exit()).resume()",
    )
    const after = readCpuTicks(process.pid)
    if (before === null || after === null) throw new Error('Linux tells them')
    expect(after.own - before.own).toBeGreaterThan(20)
    expect(otherProgramsCpuPercent(before, after)).toBeLessThan(
      otherProgramsCpuPercent({ ...before, own: 0 }, { ...after, own: 0 }) as number,
    )
  })
})
