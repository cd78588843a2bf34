import { Command } from 'commander'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { assertEmptyFolder, readShareFile, writeShareFiles } from '../keys/root/share-files.ts'
import { addShareOption, type SharesOptions } from '../keys/root/shares.ts'
import { createClientFromOptions, createIntegerParser } from '../options.ts'
import { showPersonality } from './format.ts'

interface SplitOptions extends AgentClientOptions {
  shares: number
  threshold: number
}

export function createPersonalitySharesCommand(): Command {
  return addAgentClientOptions(new Command('shares'))
    .description('split the personality into shares; enough of them bring it back on another machine')
    .argument('<folder>', 'folder for the shares; give each to a different keeper, then delete it here')
    .option('--shares <n>', 'number of shares', createIntegerParser(2, 16), 5)
    .option('--threshold <n>', 'number of shares needed to restore it', createIntegerParser(2, 16), 3)
    .action(async (folder: string, options: SplitOptions) => {
      process.umask(0o077)
      const { shares: total, threshold } = options
      const client = createClientFromOptions(options)
      await assertEmptyFolder(folder)
      const { id } = await client.personality()
      const shares = await client.splitPersonality({ total, threshold })
      const texts = shares.map(
        (share, i) => `Askee personality, share ${i + 1} of ${total}

personality ${id}
share ${share}

Any ${threshold} of the ${total} shares bring the personality back, on a machine with a new data directory:
askee personality restore --share FILE --share FILE …
Fewer reveal nothing. Anyone with ${threshold} can act as this agent. On paper, the line that begins with "share" is enough.
`,
      )
      const files = await writeShareFiles(folder, texts)
      if (options.json === true) return printJson({ personality: id, threshold, files })
      for (const file of files) printToStdout(file)
      printNote(
        `Any ${threshold} of them bring it back. Give each to a different keeper, and leave none here.`,
      )
    })
}

export function createPersonalityRestoreCommand(): Command {
  return addShareOption(addAgentClientOptions(new Command('restore')))
    .description(
      'bring a lost personality back on this machine; the agent here must be running and have no partners yet',
    )
    .action(async (options: AgentClientOptions & SharesOptions) => {
      const files = await Promise.all(options.share.map(readShareFile))
      const shares = files.map(({ share }) => share)
      showPersonality(await createClientFromOptions(options).restorePersonality(shares), options)
      printNote(
        makeCommandsPasteable(
          'For one day the agent asks its former partners about it. askee personality shows what they remember.',
        ),
      )
    })
}
