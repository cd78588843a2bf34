import { execFile, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import type { InputAdapter } from './adapter.ts'

const run = promisify(execFile)
const TIMEOUT = { timeout: 5000, windowsHide: true }

/** Reads the idle time, in nanoseconds, from IOHIDSystem on macOS. Untested on real hardware. */
export function macInput(): InputAdapter {
  return {
    name: 'iohid',
    async read(now) {
      try {
        const { stdout } = await run('/usr/sbin/ioreg', ['-c', 'IOHIDSystem', '-d', '4'], TIMEOUT)
        const idle = /"HIDIdleTime" = (\d+)/.exec(stdout)?.[1]
        return idle === undefined ? null : now - Math.floor(Number(idle) / 1_000_000)
      } catch {
        return null
      }
    },
    close() {},
  }
}

const LAST_INPUT = `
Add-Type 'using System; using System.Runtime.InteropServices;
public static class Askee {
  [StructLayout(LayoutKind.Sequential)] struct Last { public uint size; public uint time; }
  [DllImport("user32.dll")] static extern bool GetLastInputInfo(ref Last last);
  public static uint Idle() { var l = new Last(); l.size = 8; GetLastInputInfo(ref l); return (uint)Environment.TickCount - l.time; }
}'
while ($null -ne [Console]::In.ReadLine()) { [Askee]::Idle() }`

interface Shell {
  /** Milliseconds since the last input; null if PowerShell does not answer. */
  idle(): Promise<number | null>
  close(): void
}

function openShell(): Shell {
  const child = spawn('powershell', ['-NoProfile', '-NonInteractive', '-Command', LAST_INPUT], {
    stdio: ['pipe', 'pipe', 'ignore'],
    windowsHide: true,
  })
  const waiting: ((idle: number | null) => void)[] = []
  let isGone = false
  const end = (): void => {
    isGone = true
    for (const answer of waiting.splice(0)) answer(null)
  }
  child.on('error', end).on('exit', end)
  child.stdin.on('error', end)
  createInterface({ input: child.stdout }).on('line', (line) => {
    const idle = Number(line)
    waiting.shift()?.(line.trim() === '' || Number.isNaN(idle) ? null : idle)
  })
  return {
    idle: () =>
      new Promise((resolve) => {
        if (isGone) return resolve(null)
        waiting.push(resolve)
        child.stdin.write('\n')
      }),
    close: () => child.stdin.end(),
  }
}

/** Calls GetLastInputInfo through one long-lived PowerShell in the user's session. Untested on real hardware. */
export function windowsInput(): InputAdapter {
  let shell: ReturnType<typeof openShell> | null = null
  return {
    name: 'GetLastInputInfo',
    async read(now) {
      shell ??= openShell()
      const idle = await shell.idle()
      return idle === null ? null : now - idle
    },
    close: () => shell?.close(),
  }
}
