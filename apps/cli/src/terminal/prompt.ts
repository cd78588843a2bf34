import { createInterface } from 'node:readline/promises'
import { usageError } from '../exit.ts'

/** Asks a question on standard error. Returns the line that the user types, or `undefined` after Ctrl-C or Ctrl-D. */
export async function ask(question: string): Promise<string | undefined> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  try {
    return await terminal.question(question)
  } catch (error) {
    if ((error as Error).name !== 'AbortError') throw error
    process.stderr.write('\n')
    return undefined
  } finally {
    terminal.close()
  }
}

/**
 * Whether the user answers with `yes`.
 * @param noTerminal the error that is thrown if standard input is not a terminal
 */
export async function askYes(
  question: string,
  noTerminal = usageError('there is no terminal to ask for confirmation; repeat with --yes'),
): Promise<boolean> {
  if (!process.stdin.isTTY) throw noTerminal
  return (await ask(question))?.trim().toLowerCase() === 'yes'
}
