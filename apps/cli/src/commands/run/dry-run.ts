import { relative } from 'node:path'
import { shellQuote } from '@askee/core'
import { formatCount } from '../../terminal/count.ts'
import { escapeTerminalText, printNote, printToStdout } from '../../terminal/output.ts'
import { MIB } from '../limits.ts'
import type { TaskCommandBuilder } from './invocation.ts'
import type { JobDefinition } from './jobs.ts'

/** `askee run --dry-run`: prints each task's command in shell syntax, with the files that would be sent with it. */
export function printTaskCommands(invocation: TaskCommandBuilder, jobs: readonly JobDefinition[]): void {
  const quoted = (word: string): string => escapeTerminalText(shellQuote(word))
  for (const job of jobs) {
    const { args, env, isPiped, inputPaths, attached } = invocation.commandOf(job)
    const source = job.input.path === null ? undefined : relative('.', job.input.path) || '.'
    const files = [
      ...(source !== undefined && inputPaths.length > 0 ? [source] : []),
      ...[...attached.values()].map((path) => relative('.', path)),
    ]
    const words = [
      ...Object.entries(env).map(([name, value]) => `${name}=${quoted(value)}`),
      ...[invocation.name, ...args].map(quoted),
      ...(source !== undefined && isPiped ? ['<', quoted(source)] : []),
      ...(files.length > 0 ? [' # with', ...files.map(quoted)] : []),
    ]
    printToStdout(words.join(' '))
  }
  const { files, bytes } = invocation.common
  const shared =
    files.length === 0
      ? ''
      : ` that share ${formatCount(files.length, 'file')} (${(bytes / MIB).toFixed(1)} MiB)`
  printNote(`${formatCount(jobs.length, 'task')}${shared}; nothing was sent`)
}
