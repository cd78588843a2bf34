import { Argument, Command, Option } from 'commander'
import { printToStdout } from '../../terminal/output.ts'
import { collectOptionValues } from '../options.ts'
import { COMPLETION_SCRIPTS } from './scripts.ts'
import { suggestCompletions } from './suggest.ts'

const SETUP = `
To load it in every new shell:
  bash        echo 'eval "$(askee completion bash)"' >> ~/.bashrc
  zsh         echo 'source <(askee completion zsh)' >> ~/.zshrc
  fish        askee completion fish > ~/.config/fish/completions/askee.fish
  PowerShell  askee completion powershell | Out-String | Add-Content $PROFILE`

export function completionCommand(program: Command): Command {
  return new Command('completion')
    .description('print the script that completes commands and options in your shell')
    .addArgument(new Argument('<shell>', 'your shell').choices(Object.keys(COMPLETION_SCRIPTS)))
    .addOption(new Option('--word <text>', 'print the candidates for this word instead').hideHelp())
    .addOption(
      new Option('--before <text>', 'a word before it; repeatable').argParser(collectOptionValues).hideHelp(),
    )
    .addHelpText('after', SETUP)
    .action(
      (
        shell: keyof typeof COMPLETION_SCRIPTS,
        { word, before = [] }: { word?: string; before?: string[] },
      ) => {
        if (word === undefined) return printToStdout(COMPLETION_SCRIPTS[shell])
        const { fallback, candidates } = suggestCompletions(program, before, word)
        printToStdout(
          [fallback, ...candidates.map(({ value, description }) => `${value}\t${description}`)].join('\n'),
        )
      },
    )
}
