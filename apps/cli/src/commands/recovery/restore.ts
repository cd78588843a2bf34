import { createInterface } from 'node:readline/promises'
import { shellQuote } from '@askee/core'
import type { Identity } from '@askee/keys'
import { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { extractAgentOptions, makeCommandsPasteable, withNpxPrefix } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { addDeviceKeyOptions, type DeviceKeyOptions, toDeviceKeyChoice } from '../device-key.ts'
import { readFileArgument } from '../files.ts'
import { readShareFile } from '../keys/root/share-files.ts'
import { collectOptionValues, defaultDataDirectory } from '../options.ts'
import { resolveRestoreTarget } from './targets.ts'

/** Maximum number of suspended consents that are listed individually. */
const MAX_LISTED = 8

interface RestoreOptions extends DeviceKeyOptions {
  data: string
  keyFile?: string
  share: string[]
  devicePassphraseFile?: string
  json?: boolean
}

export function createRecoveryRestoreCommand(): Command {
  return addDeviceKeyOptions(new Command('restore'))
    .description('bring back the agent of a lost machine from its newest backup')
    .argument(
      '<place...>',
      'folders and addresses of nodes with its backups; data missing in one place may come from another',
    )
    .option('--key-file <path>', 'file with the recovery key; without it you are asked to type it')
    .option(
      '--share <file>',
      'a share of the key, instead of the key itself; repeat for each share needed',
      collectOptionValues,
      [],
    )
    .option('--data <directory>', 'a new or empty data directory', defaultDataDirectory())
    .option(
      '--device-passphrase-file <path>',
      'with --device-key passphrase: file whose first line is the passphrase of the device key',
    )
    .option('--json', 'print one JSON value and nothing else on standard output')
    .action(async (names: string[], options: RestoreOptions) => {
      process.umask(0o077)
      const device = { option: '--device-passphrase-file', file: options.devicePassphraseFile }
      const deviceKey = toDeviceKeyChoice(options, device)
      const key = await readRecoveryKey(options)
      const { restoreNode } = await import('@askee/agent')
      const places = [...new Set(await Promise.all(names.map((name) => resolveRestoreTarget(name, key))))]
      const restored = await restoreNode({ dataDirectory: options.data, deviceKey, key, places })
      if (options.json === true) return printJson({ ...restored, data: options.data })
      for (const problem of restored.problems)
        printNote(withNpxPrefix(`warning: ${escapeTerminalText(problem)}`))
      const { node, at, suspended } = restored
      printToStdout(`${node} is back in ${options.data}, as it was at ${new Date(at).toISOString()}`)
      for (const line of formatResumeInstructions(suspended)) printNote(makeCommandsPasteable(line))
      const unlock = extractAgentOptions(process.argv, [
        '--device-key',
        '--pkcs11-module',
        '--pkcs11-token',
        '--pin-file',
      ])
      const passphrase = device.file === undefined ? '' : ` --passphrase-file ${shellQuote(device.file)}`
      printNote(
        withNpxPrefix(
          `Never run it on two machines. If the old one still works, stop its agent first. Then: askee agent --data ${shellQuote(options.data)}${unlock}${passphrase}`,
        ),
      )
    })
}

/** The lines that tell the user which consents to resume after a restore. */
export function formatResumeInstructions(ids: readonly string[]): string[] {
  if (ids.length === 0) return []
  return [
    `${formatCount(ids.length, 'consent is', 'consents are')} suspended, because you may have revoked one since. Once the agent runs, resume those that you still want:`,
    ...ids.slice(0, MAX_LISTED).map((id) => `  askee consent resume ${id.slice(0, 8)}`),
    ...(ids.length > MAX_LISTED ? ['  and those that askee consent list shows'] : []),
  ]
}

export async function readRecoveryKey({
  keyFile,
  share,
}: Pick<RestoreOptions, 'keyFile' | 'share'>): Promise<Identity> {
  const { recoverKeyFromShares, decodeTextFile, decodePaperKey } = await import('@askee/keys')
  if (share.length > 0) {
    const texts = (await Promise.all(share.map(readShareFile))).map((file) => file.share)
    return (await recoverKeyFromShares(texts, 'recovery')).root
  }
  if (keyFile !== undefined) return decodePaperKey(decodeTextFile(await readFileArgument(keyFile)).trim())
  if (!process.stdin.isTTY)
    throw usageError('there is no terminal to ask for the key; give --key-file or --share')
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  try {
    return decodePaperKey(await terminal.question('Recovery key: '))
  } finally {
    terminal.close()
  }
}
