import { dirname } from 'node:path'
import { shellQuote } from '@askee/core'
import { COMMANDS } from './command-list.ts'
import { printNote } from './output.ts'

export const REMOTE_OPTIONS = ['--data', '--control', '--host']
export const TOKEN_OPTIONS = ['--device-key', '--pkcs11-module', '--pkcs11-token', '--pin-file']
export const AUTHORITY_OPTIONS = [...TOKEN_OPTIONS, '--device-passphrase-file']

/** The options that each suggested command inherits from the current command line. */
const INHERITED_OPTIONS = new Map<string, readonly string[]>([
  ...COMMANDS.map((line) => {
    const [command = '', ...options] = line.split(/ (?=--)/)
    return [command, options] as const
  }),
  // These are meant for another machine and for a backup's file.
  ['status --id', []],
  ['keys passphrase --backup', []],
])

/** Matches the command name `askee`, but not at the end of a path or of a longer word. */
const PROGRAM = String.raw`(?<![\w/\\.-])askee `

/** Longer commands come first, so that a group does not match in place of its subcommand. */
const COMMAND = [...INHERITED_OPTIONS.keys()]
  .sort((a, b) => b.length - a.length)
  .map((command) => command.replaceAll('+', '\\+'))
  .join('|')

/** Words that read as a part of their command, so the inherited options follow them. */
const LAST_WORD = '(?<=consent list) --all|(?<=keys paranoid) (?:enter|leave)'

/** Matches a suggested command. */
const SUGGESTION = new RegExp(`${PROGRAM}(${COMMAND})(?:${LAST_WORD})?(?=$|[\\s.,;:)'])`, 'g')

const ANY_COMMAND = new RegExp(`(?<!npx )${PROGRAM}(?=(?:${COMMAND}|--help|--version)(?![\\w+-]))`, 'g')

/** Prefixes the `askee` commands in `text` with `npx` if this process was started through npx. */
export function withNpxPrefix(text: string, script = process.env.npm_lifecycle_script): string {
  // Newer versions of npm quote the script.
  return /^(['"]?)askee\1$/.test(script ?? '') ? text.replaceAll(ANY_COMMAND, 'npx askee ') : text
}

/**
 * Returns the given options of `argv` with their shell-quoted values, ready to be appended to a suggested command. By default
 * the options are `--data`, `--control` and `--host`.
 */
export function extractAgentOptions(
  argv: readonly string[],
  options: readonly string[] = REMOTE_OPTIONS,
): string {
  const own = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv
  return options
    .map((option) => {
      const at = own.findLastIndex((word) => word === option || word.startsWith(`${option}=`))
      const value = own[at] === option ? own[at + 1] : own[at]?.slice(option.length + 1)
      if (value === undefined) return ''
      // systemd deletes a unit's credentials when it stops.
      return ` ${option} ${dirname(value) === process.env.CREDENTIALS_DIRECTORY ? 'FILE' : shellQuote(value)}`
    })
    .join('')
}

/** Like {@link extractAgentOptions}, for the options that unlock the keys of an authority or fleet. */
export function extractKeyUnlockOptions(argv: readonly string[]): string {
  return extractAgentOptions(argv, AUTHORITY_OPTIONS)
}

/** Adds `--data` and similar options from `argv` to the commands in `text`, so that a pasted command reaches the same agent. */
export function withInheritedOptions(text: string, argv: readonly string[]): string {
  return text.replaceAll(SUGGESTION, (command, name: string, start: number) => {
    const options = INHERITED_OPTIONS.get(name) ?? []
    const end = start + command.length
    const [rest = ''] = text.slice(end).split(/\n| askee /, 1)
    const missing = options.filter((option) => !rest.includes(` ${option} `))
    return command + extractAgentOptions(argv, missing)
  })
}

/** Makes the commands in `text` ready to paste: applies {@link withNpxPrefix} and {@link withInheritedOptions}. */
export function makeCommandsPasteable(text: string, argv: readonly string[] = process.argv): string {
  return withInheritedOptions(withNpxPrefix(text), argv)
}

/** Prints a note whose commands are ready to paste. */
export function printHint(text: string): void {
  printNote(makeCommandsPasteable(text))
}

/** Prints a note whose commands inherit no options, because they have their own or are meant for another machine. */
export function printNpxHint(text: string): void {
  printNote(withNpxPrefix(text))
}
