import { systemRandom } from '@askee/core'
import { Command } from 'commander'
import { printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { assertEmptyFolder, writeShareFiles } from '../keys/root/share-files.ts'
import { createClientFromOptions, createIntegerParser } from '../options.ts'

interface KeyOptions extends AgentClientOptions {
  sharesTo?: string
  shares: number
  threshold: number
}

export function createRecoveryKeyCommand(): Command {
  return addAgentClientOptions(new Command('key'))
    .description('print the key that opens the backups, to be written on paper')
    .option('--shares-to <folder>', 'write shares of the key instead, one for each keeper')
    .option('--shares <n>', 'number of shares', createIntegerParser(2, 16), 5)
    .option('--threshold <n>', 'number of shares needed to recover the key', createIntegerParser(2, 16), 3)
    .action(async (options: KeyOptions) => {
      process.umask(0o077)
      const { sharesTo: folder, shares: total, threshold } = options
      if (folder !== undefined) await assertEmptyFolder(folder)
      const key = await createClientFromOptions(options).recoveryKey()
      if (folder === undefined) {
        if (options.json === true) return printJson({ key })
        printToStdout(key)
        printNote(
          'Anyone with this key can read everything that this agent has. Keep it away from this machine.',
        )
        return
      }
      const { decodePaperKey, splitSeedIntoShares } = await import('@askee/keys')
      const shares = await splitSeedIntoShares(
        'recovery',
        decodePaperKey(key),
        { total, threshold },
        systemRandom,
      )
      const texts = shares.map(
        (share, i) => `Askee recovery key, share ${i + 1} of ${total}

share ${share}

Any ${threshold} of the ${total} shares open the backups of a lost machine:
askee recovery restore PLACE --share FILE --share FILE …
Fewer reveal nothing. On paper, the line that begins with "share" is enough.
`,
      )
      const files = await writeShareFiles(folder, texts)
      if (options.json === true) return printJson({ threshold, files })
      for (const file of files) printToStdout(file)
      printNote(
        `Any ${threshold} of them open the backups. Give each to a different keeper, and leave none here.`,
      )
    })
}
