import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { homedir } from 'node:os'
import { normalize, parse, resolve, sep } from 'node:path'
import type { Command } from 'commander'
import { usageError } from './exit.ts'
import { escapeTerminalText, printNote } from './terminal/output.ts'

/** The kind of path that an option or argument takes. A `file-or-text` may also be a link, an address or an ID. */
export type PathKind = 'directory' | 'file' | 'file-or-text'

const PLACEHOLDERS: Readonly<Record<PathKind, readonly string[]>> = {
  directory: ['directory', 'folder', 'copy'],
  file: ['file', 'path', 'socket', 'module', 'program', 'input', 'output', 'request', 'certificate'],
  'file-or-text': ['place', 'invitation', 'link', 'code', 'what', 'to'],
}

const SEPARATOR = sep === '/' ? '/' : String.raw`[/\\]`
const HOME_PREFIX = new RegExp(String.raw`^~([\w.-]*)(?=$|${SEPARATOR})`)
const UP_TO_LAST_PARENT = new RegExp(String.raw`^.+${SEPARATOR}\.\.(?=$|${SEPARATOR})`, 's')

/** The kind of path, if any, that a placeholder stands for, such as `directory` in `--data <directory>`. */
export function pathKindOfPlaceholder(placeholder: string): PathKind | undefined {
  return (Object.keys(PLACEHOLDERS) as PathKind[]).find((kind) => PLACEHOLDERS[kind].includes(placeholder))
}

/** Returns the placeholder of an option's value: `file` for `--each <file...>`. It is empty if the option takes no value. */
export function optionPlaceholder(flags: string): string {
  return /[<[](.+?)(?:\.\.\.)?[>\]]/.exec(flags)?.[1] ?? ''
}

/**
 * Applies {@link normalizePath} to every parsed option and argument of `command` whose placeholder declares a path.
 * The program calls this before each action, so actions never see `~`.
 * @throws AskeeError `cli/usage` for an empty path, which is usually an unset shell variable
 */
export function normalizePathArguments(command: Command): void {
  const normalized = (value: unknown, kind: PathKind, name: string): unknown => {
    if (Array.isArray(value)) return value.map((item) => normalized(item, kind, name))
    if (value === '' && kind !== 'file-or-text') throw usageError(`${name} is empty; expected a path`)
    return typeof value === 'string'
      ? normalizePath(value, kind, command.getOptionValue('erase') === true)
      : value
  }
  for (const option of command.options) {
    const kind = pathKindOfPlaceholder(optionPlaceholder(option.flags))
    const key = option.attributeName()
    const source = command.getOptionValueSource(key)
    if (kind === undefined || source === undefined) continue
    command.setOptionValueWithSource(key, normalized(command.getOptionValue(key), kind, option.flags), source)
  }
  command.registeredArguments.forEach((argument, index) => {
    const kind = pathKindOfPlaceholder(argument.name())
    if (kind === undefined) return
    command.processedArgs[index] = normalized(command.processedArgs[index], kind, `<${argument.name()}>`)
  })
}

/**
 * Rewrites a path that a user typed so that `path.join` and the operating system agree on its meaning. It expands `~` and
 * `~user`, which shells do not expand in `--option=~/x` or in quotes. It resolves `..` after a symbolic link. From a
 * directory's path it also removes `./` and a trailing separator. A relative path stays relative.
 * @param isErasing whether the command deletes what the path names
 * @throws AskeeError `cli/usage` if `isErasing` is set and the path is ambiguous, because `~/x` and `./~/x` both exist
 */
export function normalizePath(typed: string, kind: PathKind = 'file', isErasing = false): string {
  const path = resolveParentOfLink(expandHome(typed, isErasing))
  if (kind !== 'directory') return path
  const plain = normalize(path)
  const trimmed = plain.endsWith(sep) && plain !== parse(plain).root ? plain.slice(0, -1) : plain
  // Without `./`, these would read as an option or a home directory when they are printed or passed on.
  return /^[-~]/.test(trimmed) ? `.${sep}${trimmed}` : trimmed
}

function expandHome(path: string, isErasing: boolean): string {
  const [prefix, user] = HOME_PREFIX.exec(path) ?? []
  const home = user ? homeOf(user) : user === '' ? homedir() : undefined
  if (prefix === undefined || home === undefined) return path
  const expanded = home + path.slice(prefix.length)
  if (!existsSync(path)) return expanded
  // A folder that is literally named `~` may hold keys or results.
  const [inHome, literal] = [escapeTerminalText(expanded), escapeTerminalText(resolve(path))]
  if (!existsSync(expanded)) {
    printNote(`warning: using ${literal}, because ${inHome} does not exist`)
    return `.${sep}${path}`
  }
  if (realpathSync(path) === realpathSync(expanded)) return expanded
  if (isErasing)
    throw usageError(
      `both ${inHome} and ${literal} exist: name one by its full path. Nothing was ended or deleted.`,
    )
  printNote(`warning: using ${inHome}, although ${literal} also exists`)
  return expanded
}

function homeOf(user: string): string | undefined {
  if (!existsSync('/etc/passwd')) return undefined
  const accounts = readFileSync('/etc/passwd', 'utf8').split('\n')
  return accounts.find((line) => line.startsWith(`${user}:`))?.split(':')[5]
}

/** Resolves `link/..` to the parent of the link's target, as the operating system does and `path.join` does not. */
function resolveParentOfLink(path: string): string {
  const [prefix] = UP_TO_LAST_PARENT.exec(path) ?? []
  if (prefix === undefined || !existsSync(prefix)) return path
  const actual = realpathSync.native(prefix)
  return actual === resolve(prefix) ? path : actual + path.slice(prefix.length)
}
