import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Timestamp } from '@askee/core'
import type { InputAdapter } from './adapter.ts'

/** swayidle reports after this many idle seconds, and again at the next input. */
const AFTER_SECONDS = 5

/**
 * KDE, Sway and others tell by ext-idle-notify, which the program `swayidle` speaks.
 * @param now when a line of it was read
 */
export function swayidleInput(now: () => Timestamp): InputAdapter {
  let child: ChildProcess | null = null
  let last: Timestamp | 'now' | 'absent' | null = null
  const start = (): ChildProcess => {
    const commands = ['timeout', String(AFTER_SECONDS), 'echo away', 'resume', 'echo here']
    const started = spawn('swayidle', ['-w', ...commands], { stdio: ['ignore', 'pipe', 'ignore'] })
    // If the program is missing or exits, it is not started again.
    started.on('error', () => (last = 'absent'))
    started.on('exit', () => (last = 'absent'))
    createInterface({ input: started.stdout }).on('line', (line) => {
      if (line === 'away') last = now() - AFTER_SECONDS * 1000
      if (line === 'here') last = 'now'
    })
    return started
  }
  return {
    name: 'swayidle',
    async read(now) {
      child ??= start()
      return last === 'now' ? now : last
    },
    close: () => child?.kill(),
  }
}
