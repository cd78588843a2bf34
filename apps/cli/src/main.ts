import { existsSync } from 'node:fs'
import { AskeeError, errorText, fileError } from '@askee/core'
import { CommanderError } from 'commander'
import { understood, wantsJson } from './arguments.ts'
import { EXIT, exitCodeOf } from './exit.ts'
import { createProgram } from './program.ts'
import { asTyped } from './terminal/hints.ts'
import { printable, printJson, printNote } from './terminal/output.ts'

async function main(argv: string[]): Promise<void> {
  try {
    await createProgram().parseAsync(understood(argv))
  } catch (thrown) {
    const error = fileError(thrown) ?? thrown
    if (error instanceof CommanderError) {
      process.exitCode = error.exitCode === 0 ? EXIT.ok : EXIT.usage
      const file = /unknown option '(-.*)'$/s.exec(error.message)?.[1]
      if (file !== undefined && existsSync(file))
        printNote(`If you mean the file, write ./${printable(file)}`)
      // Commander has told people already; a program reads one JSON value, also of a call that was wrong.
      if (error.exitCode !== 0 && wantsJson(argv))
        printJson({ error: { code: 'cli/usage', message: usageText(error) } })
      return
    }
    const named = (text: string): string => asTyped(text, argv)
    // Each line that an error has stands on its own; set in, so that none passes for another message.
    const lines = named(errorText(error)).split('\n').map(printable)
    printNote(`askee: ${lines.join('\n  ')}`)
    if (wantsJson(argv))
      printJson({ error: { code: codeOf(error), message: named((error as Error).message) } })
    process.exitCode = exitCodeOf(error)
  }
}

function usageText({ code, message }: CommanderError): string {
  return code === 'commander.help' ? 'a command is missing' : message.replace(/^error: /, '')
}

function codeOf(error: unknown): string {
  return error instanceof AskeeError ? error.code : 'cli/internal'
}

await main(process.argv)
