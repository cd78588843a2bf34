import { AGENT_VERSION } from '@askee/agent/version'
import { Command } from 'commander'
import { normalizePathArguments } from './paths.ts'
import { withNpxPrefix } from './terminal/hints.ts'

/** Creates the `askee` command, with the subcommands that `addCommands` adds to it. */
export function createRootCommand(addCommands: (program: Command) => void): Command {
  const program = new Command('askee')
    .description('volunteer computing that asks first')
    .version(AGENT_VERSION)
  addCommands(program)
  prepare(program, 'askee')
  program.hook('preAction', (_program, command) => normalizePathArguments(command))
  return program
}

/** Configures a command and its subcommands to throw instead of exiting, and to suggest `--help` after a usage error. */
function prepare(command: Command, path: string): void {
  command.exitOverride().showHelpAfterError(withNpxPrefix(`(${path} --help shows how it is used)`))
  for (const inner of command.commands) prepare(inner, `${path} ${inner.name()}`)
}
