import { listTopics } from '@askee/manual/files'
import { Argument, Command, Option } from 'commander'
import { optionPlaceholder, pathKindOfPlaceholder } from '../../paths.ts'
import { printToStdout } from '../../terminal/output.ts'
import { collectOptionValues } from '../options.ts'
import { COMPLETION_SCRIPTS } from './scripts.ts'

const SETUP = `
To load it in every new shell:
  # bash
  echo 'eval "$(askee completion bash)"' >> ~/.bashrc
  # zsh
  echo 'source <(askee completion zsh)' >> ~/.zshrc
  # fish
  askee completion fish > ~/.config/fish/completions/askee.fish
  # PowerShell
  askee completion powershell | Out-String | Add-Content $PROFILE`

export function completionCommand(program: Command): Command {
  return new Command('completion')
    .description('print the script that completes commands and options in your shell')
    .addArgument(new Argument('<shell>', 'your shell').choices(Object.keys(COMPLETION_SCRIPTS)))
    .addOption(new Option('--word <text>', 'print the candidates for this word instead').hideHelp())
    .addOption(
      new Option('--before <text>', 'a word before it; repeatable').argParser(collectOptionValues).hideHelp(),
    )
    .addHelpText('after', SETUP)
    .action((shell: keyof typeof COMPLETION_SCRIPTS, options: { word?: string; before?: string[] }) => {
      if (options.word === undefined) return printToStdout(COMPLETION_SCRIPTS[shell], 'verbatim')
      const { fallback, candidates } = suggestCompletions(program, options.before ?? [], options.word)
      const lines = candidates.map(({ value, description }) => `${value}\t${description}`)
      printToStdout([fallback, ...lines].join('\n'), 'verbatim')
    })
}

export interface CompletionSuggestions {
  /** What the shell completes if there are no candidates. */
  readonly fallback: 'nothing' | 'files' | 'directories'
  readonly candidates: readonly { readonly value: string; readonly description: string }[]
}

/** The parser's state at the cursor: the command, its number of arguments so far, and any option that awaits a value. */
interface Position {
  command: Command
  arguments: number
  option?: Option | undefined
  hasValue: boolean
  isLiteral: boolean
}

/**
 * Completes a command line from the definitions of the commands.
 * @param before the words between the program's name and the current word
 * @param word the current word, up to the cursor
 */
export function suggestCompletions(
  program: Command,
  before: readonly string[],
  word: string,
): CompletionSuggestions {
  const isHelp = before[0] === 'help'
  const { command, option, ...position } = locate(program, isHelp ? before.slice(1) : before)
  const help = command.createHelp()
  const matching = (all: CompletionSuggestions): CompletionSuggestions => ({
    ...all,
    candidates: all.candidates.filter(({ value }) => value.startsWith(word)),
  })
  if (position.isLiteral) return { fallback: 'files', candidates: [] }
  const assigned = /^(--[\w-]+)=/.exec(word)?.[1]
  if (assigned !== undefined) return matching(valuesOf(findOption(command, assigned), `${assigned}=`))
  if (option !== undefined && !(position.hasValue && word.startsWith('-'))) return matching(valuesOf(option))
  if (command.commands.length > 0 && !word.startsWith('-')) {
    const candidates = help
      .visibleCommands(command)
      .map((inner) => ({ value: inner.name(), description: inner.description() }))
    if (isHelp && command === program)
      candidates.push(...listTopics().map((value) => ({ value, description: 'page of the manual' })))
    return matching({ fallback: 'nothing', candidates })
  }
  const last = command.registeredArguments.at(-1)
  const argument = command.registeredArguments[position.arguments] ?? (last?.variadic ? last : undefined)
  if (argument !== undefined && !isHelp && !word.startsWith('-')) return matching(valuesOf(argument))
  const options = isHelp ? [] : help.visibleOptions(command)
  const candidates = options.map(({ long, flags, description }) => ({ value: long ?? flags, description }))
  return matching({ fallback: 'nothing', candidates })
}

function locate(program: Command, words: readonly string[]): Position {
  const at: Position = { command: program, arguments: 0, hasValue: false, isLiteral: false }
  for (const word of words) {
    // Bash splits `--option=value` into three words.
    if (word === '=') continue
    if (at.option !== undefined && !(at.hasValue && word.startsWith('-'))) {
      at.hasValue = true
      if (!at.option.variadic) at.option = undefined
    } else if (word === '--') return { ...at, isLiteral: true }
    else if (word.startsWith('-')) {
      const option = findOption(at.command, word)
      at.option = option?.required || option?.optional ? option : undefined
      at.hasValue = option?.optional === true
    } else {
      const inner = at.command.commands.find((one) => one.name() === word)
      if (inner === undefined) at.arguments++
      else at.command = inner
    }
  }
  return at
}

function findOption(command: Command, flag: string): Option | undefined {
  return command.options.find(({ long, short }) => flag === long || flag === short)
}

function valuesOf(target: Option | Argument | undefined, prefix = ''): CompletionSuggestions {
  if (target === undefined) return { fallback: 'nothing', candidates: [] }
  const kind = pathKindOfPlaceholder('flags' in target ? optionPlaceholder(target.flags) : target.name())
  return {
    fallback: kind === undefined ? 'nothing' : kind === 'directory' ? 'directories' : 'files',
    candidates: (target.argChoices ?? []).map((choice) => ({ value: prefix + choice, description: '' })),
  }
}
