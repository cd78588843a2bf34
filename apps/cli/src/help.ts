import { findTopics, listTopics } from '@askee/manual/files'
import { Command, Option } from 'commander'
import { EXIT_CODES } from './exit.ts'
import { withNpxPrefix } from './terminal/hints.ts'
import { printNote } from './terminal/output.ts'

/** The commands that most people need, in the order of use. With the next prompt, it fits 80 columns and 24 rows. */
const OVERVIEW = `Usage: askee <command> [options]

To begin:
  start             run Askee in the background, until askee stop
  ui                open the window in your browser
  doctor            check this computer, and show how to fix what is missing

To lend this computer:
  join CODE         read a project's invitation, then agree or decline
  why               show whether it works now, and why or why not
  pause             stop all work until askee resume
  leave             end all consents, and stop the agent

To run your program on other computers:
  new c FOLDER      start from an example in C, Python or another language
  pair              add your other computer with a short code
  invite create     make a link and a QR code for your volunteers
  run PROGRAM       run it once for each input, and save the results
  jobs              show your jobs; hold, cancel or delete them
  results JOB       fetch a job's results later

A command's options: askee help COMMAND. All commands: askee help --all
The manual: askee help manual. To search it: askee help only at night
`

/**
 * Makes the overview the program's help, and returns the command `help`. A command's name always means that command, so the help
 * of a command ends with the full names of the pages that share its name.
 */
export function createHelpCommand(program: Command): Command {
  program.helpCommand(false).configureHelp({ formatHelp: () => withNpxPrefix(OVERVIEW) })
  program.addHelpText('afterAll', ({ command }) => (command.parent === program ? listPages(command) : ''))
  return new Command('help')
    .description('show how a command is used, or read and search the manual')
    .argument(
      '[name...]',
      'a command, such as keys root create; a page, such as manual or researchers/trust; or words to search for',
    )
    .option('--all', 'list every command')
    .allowUnknownOption()
    .action(async (given: string[], { all }: { all?: boolean }) => {
      if (all) program.configureHelp({})
      const words = given.filter((word) => !word.startsWith('-'))
      const command = words.reduce((outer, word) => findCommand(outer, word) ?? outer, program)
      const hasOtherWords = words.length > depthOf(command)
      if (all || !hasOtherWords) command.help({ error: command === program && hasOtherWords })
      const { showManual } = await import('./manual/show.ts')
      const query = words.join(' ')
      const shown = await showManual(query)
      // A single word may be a misspelled command, which scripts recognize by the exit code.
      if (shown === 'pages' || (shown === 'matches' && /\s/.test(query))) return
      if (command !== program) command.help()
      if (shown === 'nothing') {
        printNote('askee: no command and nothing in the manual matches these words\n')
        program.help({ error: true })
      }
      process.exitCode = EXIT_CODES.usage
    })
}

function listPages(command: Command): string {
  const lines = findTopics(command.name(), listTopics()).map((topic) => `\n  askee help ${topic}`)
  return lines.length === 0 ? '' : withNpxPrefix(`\nIn the manual:${lines.join('')}`)
}

function depthOf({ parent }: Command): number {
  return parent === null ? 0 : depthOf(parent) + 1
}

function findCommand(outer: Command, word: string): Command | undefined {
  return outer.commands.find((command) => command.name() === word)
}

/**
 * Lists a command's options under headings, and ends its help with examples.
 * @param groups the long flags under each heading, in order. Flags that the command lacks are skipped, and options without a group come last
 */
export function structureHelp(
  command: Command,
  groups: Readonly<Record<string, string>>,
  examples: Readonly<Record<string, string>>,
): Command {
  const listed = Object.entries(groups).flatMap(([heading, flags]) =>
    flags.split(' ').map((flag) => ({ heading, flag })),
  )
  const groupItems = <T extends Command | Option>(_declared: T[], visible: T[]): Map<string, T[]> => {
    const rankOf = (item: T): number => {
      const rank = listed.findIndex(({ flag }) => item instanceof Option && item.long === flag)
      return rank === -1 ? listed.length : rank
    }
    const sorted = visible.toSorted((a, b) => rankOf(a) - rankOf(b))
    return Map.groupBy(sorted, (item) => listed[rankOf(item)]?.heading ?? 'Other options:')
  }
  const lines = Object.entries(examples).map(([purpose, line]) => `  # ${purpose}\n  ${withNpxPrefix(line)}`)
  return command.configureHelp({ groupItems }).addHelpText('after', `\nExamples:\n${lines.join('\n')}`)
}
