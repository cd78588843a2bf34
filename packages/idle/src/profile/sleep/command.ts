import { type ChildProcess, spawn } from 'node:child_process'
import type { SleepLock } from './lock.ts'

/**
 * Creates a lock from a program that inhibits sleep while it runs another. The other one is `cat` on a pipe from this process:
 * its echo confirms the lock, and it exits when the pipe closes, even if this process is killed.
 */
export function createCommandSleepLock(program: string, args: readonly string[]): SleepLock {
  let running: { readonly child: ChildProcess; readonly isHeld: Promise<boolean> } | undefined
  return {
    acquire() {
      if (running !== undefined) return running.isHeld
      const child = spawn(program, [...args, 'cat'], { stdio: ['pipe', 'pipe', 'ignore'] })
      const { promise: isHeld, resolve } = Promise.withResolvers<boolean>()
      const ended = (): void => {
        if (running?.child === child) running = undefined
        resolve(false)
      }
      child.on('error', ended).on('exit', ended)
      child.stdout.on('data', () => resolve(true))
      child.stdin.on('error', ended).write('\n')
      running = { child, isHeld }
      return isHeld
    },
    release() {
      running?.child.stdin?.destroy()
      running = undefined
    },
  }
}
