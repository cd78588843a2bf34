/** Reads what people copy by hand: codes, shares, keys and links. */
import { once } from 'node:events'
import { createReadStream, existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { buffer } from 'node:stream/consumers'
import type { Command } from 'commander'
import { usageError } from '../exit.ts'
import { escapeTerminalText, printNote } from '../terminal/output.ts'
import { createUnreadableFileError } from './files.ts'

/** Matches a recovery code, a share or a key, or the first group of one, which was given in place of a file's name. */
const SECRET = /^\s*askee\s*:|recovery1\s*:|^\s*(?:share )?[0o]4\w{5}(?:[\s-]|$)|^[^/\\.]{56,}\.?$/i
const SECRET_AS_ARGUMENT =
  'a recovery code, a share or a key must be in a file, because other users can see arguments. Save it in one, or give - to read standard input.'

/** Whether an argument names a file, or is `-` for standard input. */
export function isFileArgument(argument: string): boolean {
  return argument === '-' || existsSync(argument)
}

/** Reads a file or standard input, and stops soon after the size limit of a picture, which the decoder then reports. */
export async function readCopiedBytes(path: string): Promise<Uint8Array> {
  const { MAX_PICTURE_BYTES } = await import('@askee/discovery/pictures')
  const source = path === '-' && !existsSync(path) ? process.stdin : createReadStream(path)
  async function* limited(): AsyncGenerator<Uint8Array> {
    let size = 0
    for await (const chunk of source) {
      yield chunk
      size += chunk.byteLength
      if (size > MAX_PICTURE_BYTES) return
    }
  }
  return buffer(limited()).catch((error: unknown) => {
    throw createUnreadableFileError(path, error)
  })
}

/**
 * Returns the text of a file with a secret, or of the QR code that it shows.
 * @throws AskeeError `cli/usage`, which never repeats a secret that was given as `path`
 */
export async function readSecretFile(path: string): Promise<string> {
  if (!isFileArgument(path) && SECRET.test(path)) throw usageError(SECRET_AS_ARGUMENT)
  const { readCopiedFile } = await import('@askee/discovery/pictures')
  const bytes = await readCopiedBytes(path)
  try {
    return readCopiedFile(bytes)
  } catch (error) {
    throw usageError(`${escapeTerminalText(path)}: ${(error as Error).message}`)
  }
}

/** Refuses surplus arguments without repeating them, as Commander would. They may be the groups of a secret. */
export function hideExcessArguments(command: Command): Command {
  return command.allowExcessArguments().hook('preAction', ({ args, registeredArguments }) => {
    if (args.length > registeredArguments.length)
      throw usageError(`too many arguments: ${SECRET_AS_ARGUMENT}`)
  })
}

/** Asks for a secret that may be pasted in several lines. It ends with `length` characters or an empty line, and is empty after Ctrl-C. */
export async function askForSecret(prompt: string, length: number): Promise<string> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr, prompt })
  let text = ''
  let isEnded = false
  terminal.on('line', (line) => {
    if (isEnded) return
    text += `${line}\n`
    const missing = length - text.replace(/[^\p{L}\p{N}]/gu, '').length
    isEnded = line.trim() === '' || missing <= 0
    if (isEnded) return terminal.close()
    terminal.setPrompt(`${missing} more characters, or Enter to end: `)
    terminal.prompt()
  })
  terminal.prompt()
  await once(terminal, 'close')
  if (isEnded) return text.trim()
  process.stderr.write('\n')
  return ''
}

export function printCopyWarnings(warnings: readonly { text: string }[] = []): void {
  for (const { text } of warnings) printNote(`warning: ${escapeTerminalText(text)}`)
}
