/** The whole command tree. Importing this file loads every command. */
import type { Command } from 'commander'
import { enableStartOffer } from './background/offer.ts'
import { COMMAND_GROUPS, HIDDEN_COMMANDS } from './command-loaders.ts'
import { addHostOptions } from './remote/host.ts'
import { createRootCommand } from './root-command.ts'

const factories = await Promise.all(
  [...Object.entries(COMMAND_GROUPS), [undefined, HIDDEN_COMMANDS] as const].flatMap(([heading, loaders]) =>
    Object.values(loaders).map(async (load) => ({ heading, create: await load() })),
  ),
)

/** The `askee` command. Heavy packages are loaded by the command that needs them. */
export function createProgram(): Command {
  return createRootCommand(addCommands)
}

function addCommands(program: Command): void {
  for (const { heading, create } of factories) {
    for (const command of [create(program)].flat()) {
      if (heading === undefined) program.addCommand(command, { hidden: true })
      else program.addCommand(command.helpGroup(heading))
    }
  }
  addHostOptions(program)
  enableStartOffer(program)
}
