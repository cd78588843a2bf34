/** Derives from the command tree the list with which `apps/cli/src/terminal/hints.ts` recognizes suggested commands. */
import { createProgram } from '../apps/cli/src/program.ts'
import { AUTHORITY_OPTIONS, REMOTE_OPTIONS } from '../apps/cli/src/terminal/hints.ts'

type Command = ReturnType<typeof createProgram>

export const COMMAND_LIST = new URL('../apps/cli/src/terminal/command-list.ts', import.meta.url)

/** Commands that inherit no options. They are meant for another machine or directory, or messages only mention them by name. */
const INHERIT_NOTHING = /^(run|fleet (join|policy)|recovery (keep-for|restore)|trust verify)$/
/** Commands that also inherit the options that unlock keys, because they open the same keys without an agent. */
const INHERIT_UNLOCKING = /^(authority|data|fleet alert)\b/

function listInheritedOptions(command: Command, path: string): string[] {
  if (INHERIT_NOTHING.test(path)) return []
  // Commander has no accessor for a group's default command.
  const { _defaultCommandName: name } = command as { _defaultCommandName?: string }
  const { options } = command.commands.find((inner) => inner.name() === name) ?? command
  const unlocking = INHERIT_UNLOCKING.test(path) ? [...AUTHORITY_OPTIONS, '--passphrase-file'] : []
  return [...REMOTE_OPTIONS, ...unlocking].filter((flag) => options.some(({ long }) => long === flag))
}

function listLines(parent: Command, prefix: string): string[] {
  return parent
    .createHelp()
    .visibleCommands(parent)
    .filter((command) => parent.commands.includes(command))
    .flatMap((command) => {
      const path = prefix + command.name()
      return [[path, ...listInheritedOptions(command, path)].join(' '), ...listLines(command, `${path} `)]
    })
}

export function renderCommandList(): string {
  const lines = listLines(createProgram(), '').map((line) => `  '${line}',\n`)
  return `// Generated from the command tree, which some commands never load. To update it: npx node scripts/command-reference.ts

/** Every command, with the options that it inherits when a message suggests it. */
export const COMMANDS: readonly string[] = [
${lines.sort().join('')}]
`
}
