import { createInterface } from 'node:readline'
import { isatty } from 'node:tty'
import { usageError } from '../exit.ts'
import { terminalColumns, wrapText } from './wrap.ts'

/** Asks a question on standard error. Returns the line that the user types, or `undefined` after Ctrl-C or Ctrl-D. */
export async function ask(question: string): Promise<string | undefined> {
  // The last row leaves room for the answer.
  const text = wrapText(question, terminalColumns(process.stderr) - ' yes'.length)
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  const answer = await new Promise<string | undefined>((resolve) => {
    terminal.once('close', () => resolve(undefined)).question(text, resolve)
  })
  terminal.close()
  if (answer === undefined) process.stderr.write('\n')
  return answer
}

/** Whether a person reads the output and can answer. A script that redirects any stream is never asked. */
export function isInteractive(): boolean {
  return [0, 1, 2].every((descriptor) => isatty(descriptor)) && !process.env.CI
}

/** Asks a harmless question, to which Enter answers yes. */
export async function confirm(question: string): Promise<boolean> {
  return /^(y|yes|)$/i.test((await ask(`${question} [Y/n] `))?.trim() ?? 'no')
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
