import { existsSync } from 'node:fs'
import { AskeeError, errorText, toFileError } from '@askee/core'
import { CommanderError } from 'commander'
import { isJsonOutputRequested } from './arguments.ts'
import { runCompiler } from './commands/programs/cc.ts'
import { EXIT_CODES, exitCodeForError } from './exit.ts'
import { loadProgram } from './load-program.ts'
import { makeCommandsPasteable } from './terminal/hints.ts'
import {
  escapeTerminalText,
  handleStreamErrors,
  printJson,
  printNote,
  stdoutFailureSignal,
} from './terminal/output.ts'

async function main(argv: string[]): Promise<void> {
  handleStreamErrors()
  // A full disk may also surface in a callback that nothing awaits. It is not a bug, so it gets no stack trace.
  process.on('uncaughtExceptionMonitor', (thrown) => {
    const error = toFileError(thrown)
    if (error === undefined) return
    reportError(error, argv)
    process.exit()
  })
  try {
    if (await runCompiler(argv.slice(2))) return
    await (await loadProgram(argv[2])).parseAsync(argv)
  } catch (thrown) {
    if (thrown instanceof CommanderError) reportUsage(thrown, argv)
    else if (!stdoutFailureSignal.aborted || thrown !== stdoutFailureSignal.reason)
      reportError(toFileError(thrown) ?? thrown, argv)
  }
}

/**
 * Handles a usage error after commander has printed it: sets the exit code, and may print a hint or the error as JSON.
 * Commander also throws after `--help` and `--version`; this function ignores those exceptions.
 */
function reportUsage({ code, exitCode, message }: CommanderError, argv: readonly string[]): void {
  if (exitCode === 0) return
  process.exitCode = EXIT_CODES.usage
  const file = /unknown option '(-.*)'$/s.exec(message)?.[1]
  if (file !== undefined && existsSync(file))
    printNote(`If you mean the file, write ./${escapeTerminalText(file)}`)
  const text = code === 'commander.help' ? 'a command is missing' : message.replace(/^error: /, '')
  if (isJsonOutputRequested(argv)) printJson({ error: { code: 'cli/usage', message: text } })
}

/** Names a refused value by the option that gave it, without the schema's code and path. */
function describeError(error: unknown, argv: readonly string[]): string {
  if (!(error instanceof AskeeError) || error.code !== 'codec/schema') return errorText(error)
  return error.message.replace(/^(?:[\w.]*\.)?([a-z]\w*)(?:\.\d+)?(?=: )/i, (_, field: string) => {
    const option = `--${field.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`
    return argv.find((word) => word === option || `${word}s` === option) ?? field
  })
}

function reportError(error: unknown, argv: readonly string[]): void {
  // Continuation lines are indented, so that none can pass for a separate message.
  const lines = makeCommandsPasteable(describeError(error, argv), argv).split('\n').map(escapeTerminalText)
  printNote(`askee: ${lines.join('\n  ')}`)
  if (isJsonOutputRequested(argv)) {
    const code = error instanceof AskeeError ? error.code : 'cli/internal'
    printJson({ error: { code, message: makeCommandsPasteable((error as Error).message, argv) } })
  }
  process.exitCode = exitCodeForError(error)
}

await main(process.argv)
