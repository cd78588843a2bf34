import { shellQuote } from '@askee/core'
import { printNote } from './output.ts'

const AGENT_OPTIONS = ['--data', '--control']
const REMOTE_OPTIONS = [...AGENT_OPTIONS, '--host']
export const TOKEN_OPTIONS = ['--device-key', '--pkcs11-module', '--pkcs11-token', '--pin-file']
const AUTHORITY_OPTIONS = [...TOKEN_OPTIONS, '--device-passphrase-file']

/**
 * Messages may suggest another `askee` command. This table says which options each suggested command inherits from the current
 * command line. A command inherits none if it is meant for a new directory or for another machine (`fleet join`, `recovery
 * keep-for`, `status --id`).
 */
const INHERITED_OPTIONS: readonly (readonly [commands: string, options: readonly string[]])[] = [
  [
    'agent|discover|doctor|finish|join|leave|pair|pause|profile|resume|serve|start|stop|update|why',
    AGENT_OPTIONS,
  ],
  ['announce|results|runtime|status(?! --id)|submit|ui', REMOTE_OPTIONS],
  [
    'volunteers(?: (?:admit|approve|block|disown|forget|label|list|own|readmit|remove|unblock))?',
    REMOTE_OPTIONS,
  ],
  [
    'invite (?:create|list|page|send|withdraw)|project (?:list|news|remove-news|set|show)|trust (?:dismiss|follow|history|list|notices|proof|publish|show|unfollow)',
    REMOTE_OPTIONS,
  ],
  ['audit (?:accept|compliance|erase|export|hold|log|prove|purge|release|removals|verify)', AGENT_OPTIONS],
  [
    '(?:jobs|campaigns)(?: cancel| delete| hold| list| priority| release| story| waiting| why)?',
    REMOTE_OPTIONS,
  ],
  [
    'consent (?:list(?: --all)?|grant|history|offer|refuse|renew|resume|revoke|show|suspend|verify)',
    AGENT_OPTIONS,
  ],
  ['fleet (?:leave|show|sync)|monitor (?:accept|attach|detach|partners|sources)', AGENT_OPTIONS],
  ['inbox(?: (?:block|close|list|open|unblock))?', AGENT_OPTIONS],
  ['keys (?:backup|emergency|list|paranoid(?: enter| leave)?|request|rotate)', AGENT_OPTIONS],
  ['keys root (?:certify|create|publish)', AGENT_OPTIONS],
  ['personality(?: (?:check|code|fragments|partners|place|restore|shares|show))?', AGENT_OPTIONS],
  ['recovery (?:appoint|backup|dismiss|drill|forget|key|status|use)', AGENT_OPTIONS],
  ['rules (?:set|show|test)', AGENT_OPTIONS],
  ['keys (?:restore|passphrase(?! --backup))', ['--data']],
  ['data acknowledge', AGENT_OPTIONS],
  ['data repair', [...AGENT_OPTIONS, ...TOKEN_OPTIONS, '--passphrase-file']],
  ['data accept-restored', ['--data', ...TOKEN_OPTIONS, '--passphrase-file']],
  ['authority (?:init|issue|lists|recover|renew-intermediate|revoke)|fleet alert', AUTHORITY_OPTIONS],
]

/** Matches the command name `askee`, but not at the end of a path or of a longer word. */
const PROGRAM = String.raw`(?<![\w/\\.-])askee `

/** Matches a suggested command, with one capture group for each row of `INHERITED_OPTIONS`. */
const SUGGESTION = new RegExp(
  `${PROGRAM}(?:${INHERITED_OPTIONS.map(([commands]) => `(${commands})`).join('|')})(?=$|[\\s.,;:)'])`,
  'g',
)

const ANY_COMMAND = new RegExp(
  `(?<!npx )${PROGRAM}(?=(?:agent|announce|audit|authority|campaigns|completion|consent|data|discover|doctor|finish|fleet|help|inbox|interference|invite|jobs|join|keys|leave|lend|monitor|new|pair|pause|personality|profile|project|recovery|results|resume|rules|run|runtime|self-test|serve|simulate|start|status|stop|submit|trust|ui|update|volunteers|wasm|why)\\b)`,
  'g',
)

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
      return value === undefined ? '' : ` ${option} ${shellQuote(value)}`
    })
    .join('')
}

/** Like {@link extractAgentOptions}, for the options that unlock the keys of an authority or fleet. */
export function extractKeyUnlockOptions(argv: readonly string[]): string {
  return extractAgentOptions(argv, AUTHORITY_OPTIONS)
}

/** Adds `--data` and similar options from `argv` to the commands in `text`, so that a pasted command reaches the same agent. */
export function withInheritedOptions(text: string, argv: readonly string[]): string {
  return text.replaceAll(SUGGESTION, (command, ...groups: unknown[]) => {
    const [, options = []] = INHERITED_OPTIONS[groups.findIndex((group) => group !== undefined)] ?? []
    const end = (groups[INHERITED_OPTIONS.length] as number) + command.length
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
