import type { Command } from 'commander'
import { loadCommand } from './command-loaders.ts'
import { createRootCommand } from './root-command.ts'

/** The commands that read the whole command tree. */
const NEED_ALL: ReadonlySet<string> = new Set(['completion', 'help'])
/** The commands that become an agent, which holds all loaded code for as long as it runs. */
const LONG_RUNNING: ReadonlySet<string> = new Set(['agent', 'lend'])

/** Creates the `askee` command with only the subcommand that its first argument names, or else with all. */
export async function loadProgram(name = ''): Promise<Command> {
  if (name === '--version' || name === '-V') return createRootCommand(() => undefined)
  const create = NEED_ALL.has(name) ? undefined : await loadCommand(name)
  if (create === undefined) return (await import('./program.ts')).createProgram()
  const addNamed = (program: Command): void => {
    for (const command of [create(program)].flat()) program.addCommand(command)
  }
  if (LONG_RUNNING.has(name)) return createRootCommand(addNamed)
  const [{ createHelpCommand }, { addHostOptions }, { enableStartOffer }] = await Promise.all([
    import('./help.ts'),
    import('./remote/host.ts'),
    import('./background/offer.ts'),
  ])
  return createRootCommand((program) => {
    // It appends the manual's pages to the help of every command.
    program.addCommand(createHelpCommand(program))
    addNamed(program)
    addHostOptions(program)
    enableStartOffer(program)
  })
}
