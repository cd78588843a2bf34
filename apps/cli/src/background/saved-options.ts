/** The options that `askee start` saves in the data directory, and that apply however its agent is started. */
import { createHash } from 'node:crypto'
import { accessSync, constants, existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { readOwnedFile } from '@askee/client'
import { AskeeError, isDiskFull, orUndefined, shellQuote } from '@askee/core'
import { Command, type Option } from 'commander'
import { z } from 'zod'
import { optionPlaceholder, pathKindOfPlaceholder } from '../paths.ts'
import { printHint } from '../terminal/hints.ts'

const FILE = 'agent-options.json'
/** These apply to one start. A saved fleet code would enroll the machine again after its owner has left the fleet. */
const NOT_SAVED = 'data control json lifeline try fleet-code-file reset unset'.split(' ')
/** The data cannot be opened without these. They name files, and never hold a secret themselves. */
export const KEY_OPTIONS = 'device-key passphrase-file pkcs11-module pkcs11-token pin-file'.split(' ')

const PASSPHRASE_FILE = '--passphrase-file='

const fileSchema = z.object({
  options: z.array(z.string().startsWith('--').max(8192)).max(1024),
  sha256: z.string(),
})

/** Options, each as `--name` or `--name=value`. A repeated option has a word for each value. */
export type OptionWords = readonly string[]

/** Returns `slots` for `--slots=2`. */
export function optionName(word: string): string {
  return word.replace(/^--|=.*/gs, '')
}

export function isSavable(option: Option): boolean {
  return !NOT_SAVED.includes(option.name())
}

/** Formats options as they are typed. */
export function formatOptions(words: OptionWords): string[] {
  return words.map((word) => word.replace(/=(.*)/s, (_, value: string) => ` ${shellQuote(value)}`))
}

/** Converts a parsed value back to words. Paths become absolute. */
export function toOptionWords(option: Option, value: unknown): string[] {
  const name = option.name()
  if (typeof value === 'boolean') return [`--${name}`]
  const isPath = pathKindOfPlaceholder(optionPlaceholder(option.flags)) === 'file'
  // The system searches its own folders for a library that is given by name.
  const isLibrary = (text: string): boolean =>
    name === 'pkcs11-module' && !/[/\\]/.test(text) && !existsSync(text)
  return [value].flat().map((one) => `--${name}=${isPath && !isLibrary(`${one}`) ? resolve(`${one}`) : one}`)
}

/** Returns the savable options that were typed (`cli`) or that {@link applySavedOptions} has set (`config`). */
export function listOptions(command: Command, source: 'cli' | 'config'): string[] {
  return command.options
    .filter((option) => isSavable(option) && command.getOptionValueSource(option.attributeName()) === source)
    .flatMap((option) => toOptionWords(option, command.getOptionValue(option.attributeName())))
}

/**
 * Reads the saved options from their file or its second copy.
 * @throws AskeeError `cli/options-damaged` if neither is intact. The defaults might exceed the owner's limits
 */
export function readSavedOptions(data: string): OptionWords {
  const [main, copy] = pathsIn(data)
  const words = readCopy(main) ?? readCopy(copy)
  if (words !== undefined || !(existsSync(main) || existsSync(copy))) return words ?? []
  throw damaged(data, 'is damaged')
}

/** Like {@link readSavedOptions}, for a command that must work without them. It warns of damage and returns undefined. */
export function tryReadSavedOptions(data: string): OptionWords | undefined {
  try {
    return readSavedOptions(data)
  } catch (error) {
    printHint(`warning: ${(error as Error).message}`)
    return undefined
  }
}

/** Saves options. The agent must start on a full disk too, so an unchanged file is not written, and a changed one may use the ballast. */
export async function saveOptions(data: string, options: OptionWords): Promise<void> {
  const paths = pathsIn(data)
  if (options.length === 0 && !paths.some((path) => existsSync(path))) return
  const text = `${JSON.stringify({ options, sha256: digestOf(options) }, null, 2)}\n`
  for (const path of paths) {
    if (readCopy(path) !== undefined && readFileSync(path, 'utf8') === text) continue
    const { writeDurably } = await import('@askee/store')
    try {
      writeDurably(path, Buffer.from(text))
    } catch (error) {
      if (!isDiskFull(error)) throw error
      const { agentPaths, shrinkBallast } = await import('@askee/agent')
      shrinkBallast(agentPaths(data, 'control.sock').ballast)
      writeDurably(path, Buffer.from(text))
    }
  }
}

/**
 * Saves the file of a changed passphrase, if the old one was saved. The old path stays as a fallback, because users also move the
 * new file over the old one.
 * @returns whether the next start reads `file`
 */
export async function replaceSavedPassphraseFile(data: string, file: string): Promise<boolean> {
  const word = PASSPHRASE_FILE + resolve(file)
  try {
    const saved = readSavedOptions(data)
    const used = withoutMovedPassphraseFile(saved).findLast(isPassphraseFile)
    if (used === undefined || used === word) return used === word
    // Root may have read the file for the owner.
    accessSync(file, constants.R_OK)
    await saveOptions(data, [...saved.filter((one) => !isPassphraseFile(one)), used, word])
    return true
  } catch {
    // The passphrase has changed, so the command must not fail.
    return false
  }
}

function isPassphraseFile(word: string): boolean {
  return word.startsWith(PASSPHRASE_FILE)
}

/** Drops the file of {@link replaceSavedPassphraseFile} if it is gone. Otherwise it applies, as the last value of its option. */
function withoutMovedPassphraseFile(words: OptionWords): OptionWords {
  const [, newer] = words.filter(isPassphraseFile)
  return words.filter((word) => word !== newer || existsSync(word.slice(PASSPHRASE_FILE.length)))
}

/**
 * Sets those options of `command` that its command line leaves at their defaults.
 * @throws AskeeError `cli/options-damaged` for an unknown option or value, as a newer version may have saved
 */
export function applySavedOptions(command: Command, words: OptionWords): void {
  const parser = new Command().exitOverride().configureOutput({ writeErr: () => undefined })
  for (const option of command.options.filter(isSavable)) parser.addOption(option)
  if (orUndefined(() => parser.parseOptions([...withoutMovedPassphraseFile(words)]).unknown.length) !== 0)
    throw damaged(command.getOptionValue('data'), 'has an option that this version does not accept')
  for (const [key, value] of Object.entries(parser.opts())) {
    const isOpen = (command.getOptionValueSource(key) ?? 'default') === 'default'
    if (isOpen && parser.getOptionValueSource(key) === 'cli')
      command.setOptionValueWithSource(key, value, 'config')
  }
}

/** Applies the saved options that unlock the data, for a command that opens it without an agent. */
export function applySavedKeyOptions(command: Command): void {
  const words = tryReadSavedOptions(command.getOptionValue('data')) ?? []
  applySavedOptions(
    command,
    words.filter((word) => KEY_OPTIONS.includes(optionName(word))),
  )
}

function pathsIn(data: string): [main: string, copy: string] {
  return [join(data, FILE), join(data, `${FILE}.copy`)]
}

function readCopy(path: string): OptionWords | undefined {
  return orUndefined(() => {
    // An option can load a library, so a file that another user has put into an open folder does not count.
    const { text, uid } = readOwnedFile(path)
    if (uid !== 0 && uid !== process.geteuid?.()) return undefined
    const { options, sha256 } = fileSchema.parse(JSON.parse(text))
    return sha256 === digestOf(options) ? options : undefined
  })
}

function digestOf(options: OptionWords): string {
  return createHash('sha256').update(JSON.stringify(options)).digest('hex')
}

function damaged(data: string, problem: string): AskeeError {
  const text = `${join(data, FILE)} ${problem}, so the agent's limits are unknown.\nAdd all the options that it should have to: askee start --reset`
  return new AskeeError('cli/options-damaged', text)
}
