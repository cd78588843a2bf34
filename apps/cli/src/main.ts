import { existsSync } from 'node:fs'
import { AskeeError, errorText, fileError } from '@askee/core'
import { CommanderError } from 'commander'
import { expandHelpCommand, wantsJson } from './arguments.ts'
import { runCompiler } from './commands/cc.ts'
import { EXIT, exitCodeOf } from './exit.ts'
import { asTyped } from './terminal/hints.ts'
import { handleStreamErrors, printable, printJson, printNote, stdoutFailed } from './terminal/output.ts'

async function main(argv: string[]): Promise<void> {
  handleStreamErrors()
  // A full disk may also surface in a callback that nothing awaits. It is not a bug, so it gets no stack trace.
  process.on('uncaughtExceptionMonitor', (thrown) => {
    const error = fileError(thrown)
    if (error === undefined) return
    reportError(error, argv)
    process.exit()
  })
  try {
    if (await runCompiler(argv.slice(2))) return
    // Imported lazily, because a build starts the compiler once for each file.
    const { createProgram } = await import('./program.ts')
    await createProgram().parseAsync(expandHelpCommand(argv))
  } catch (thrown) {
    if (thrown instanceof CommanderError) reportUsage(thrown, argv)
    else if (!stdoutFailed.aborted || thrown !== stdoutFailed.reason)
      reportError(fileError(thrown) ?? thrown, argv)
  }
}

/**
 * Handles a usage error that commander has printed: sets the exit code, and adds a hint or the JSON form. Commander
 * also throws after `--help` and `--version`, which is ignored.
 */
function reportUsage({ code, exitCode, message }: CommanderError, argv: readonly string[]): void {
  if (exitCode === 0) return
  process.exitCode = EXIT.usage
  const file = /unknown option '(-.*)'$/s.exec(message)?.[1]
  if (file !== undefined && existsSync(file)) printNote(`If you mean the file, write ./${printable(file)}`)
  const text = code === 'commander.help' ? 'a command is missing' : message.replace(/^error: /, '')
  if (wantsJson(argv)) printJson({ error: { code: 'cli/usage', message: text } })
}

function reportError(error: unknown, argv: readonly string[]): void {
  // Continuation lines are indented, so that none can pass for a separate message.
  const lines = asTyped(errorText(error), argv).split('\n').map(printable)
  printNote(`askee: ${lines.join('\n  ')}`)
  if (wantsJson(argv)) {
    const code = error instanceof AskeeError ? error.code : 'cli/internal'
    printJson({ error: { code, message: asTyped((error as Error).message, argv) } })
  }
  process.exitCode = exitCodeOf(error)
}

await main(process.argv)
