import { AGENT_VERSION } from '@askee/agent/version'
import { Command } from 'commander'
import { normalizePathArguments } from './paths.ts'
import { withNpxPrefix } from './terminal/hints.ts'
import { terminalColumns, wrapText } from './terminal/wrap.ts'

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

/** Commander would break a suggested command, and skips narrow columns, so on a terminal `wrapText` takes over. */
function helpWidth(stream: NodeJS.WriteStream): number {
  return Number.isFinite(terminalColumns(stream)) ? Number.POSITIVE_INFINITY : 80
}

/**
 * Configures a command and its subcommands to throw instead of exiting, to suggest `--help` after a usage error, and to fit
 * their help and errors to the terminal.
 */
function prepare(command: Command, path: string): void {
  command.exitOverride().showHelpAfterError(withNpxPrefix(`(${path} --help shows how it is used)`))
  command.configureOutput({
    writeOut: (text) => process.stdout.write(wrapText(text, terminalColumns(process.stdout))),
    writeErr: (text) => process.stderr.write(wrapText(text, terminalColumns(process.stderr))),
    getOutHelpWidth: () => helpWidth(process.stdout),
    getErrHelpWidth: () => helpWidth(process.stderr),
  })
  for (const inner of command.commands) prepare(inner, `${path} ${inner.name()}`)
}
