import { existsSync } from 'node:fs'
import { MAX_RECOVERY_TEXT_LENGTH, type RecoverableView, type RecoverySecretRequest } from '@askee/client'
import { type Command, Option } from 'commander'
import { EXIT_CODES, usageError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { printHint } from '../../terminal/hints.ts'
import { escapeTerminalText, printNote, printResult } from '../../terminal/output.ts'
import { formatUtcMinute } from '../../terminal/time.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { hideExcessArguments, printCopyWarnings, readSecretFile } from '../copied.ts'
import { readShareFile, writeNewPrivateFile } from '../keys/shares.ts'
import { collectOptionValues } from '../options.ts'
import { describeStorage, listCodeWarnings } from './holders.ts'
import { CODE_VALIDITY, formatSheetFile, identifyComputer } from './sheet.ts'

export interface RecoverySecretOptions extends ClientOptions {
  code?: string
  share?: string[]
  withoutFragment?: boolean
}

export function addRecoverySecretOptions(command: Command): Command {
  return hideExcessArguments(command)
    .addOption(
      new Option(
        '--code <file>',
        'a text file or a picture with the recovery code; - reads standard input',
      ).conflicts('share'),
    )
    .option(
      '--share <file>',
      'a share, as saved or typed from paper; repeat for each share needed',
      collectOptionValues,
    )
}

export async function readRecoverySecret({
  code,
  share,
  withoutFragment,
}: RecoverySecretOptions): Promise<RecoverySecretRequest> {
  if (share !== undefined)
    return { shares: (await Promise.all(share.map(readShareFile))).map((file) => file.share) }
  if (code === undefined)
    throw usageError('give the recovery code with --code FILE, or each share with --share FILE')
  const text = await readSecretFile(code)
  if (text.length > MAX_RECOVERY_TEXT_LENGTH)
    throw usageError(
      `${code} is too long (${text.length} characters). Copy the recovery code into a file of its own.`,
    )
  return { code: text, withoutFragment }
}

export function createRecoveryCodeCommand(): Command {
  return createClientCommand('code')
    .description('show the recovery code, which brings your projects and rules to a new computer')
    .argument('[file]', 'save the code in this new file instead')
    .option('--sheet', 'add the date, your projects and instructions to the file')
    .option('--replace', 'make a new code in place of all earlier codes and shares, as after a theft')
    .action(
      async (file: string | undefined, options: ClientOptions & { replace?: boolean; sheet?: boolean }) => {
        if (options.sheet && file === undefined)
          throw usageError('--sheet needs a file, as in: askee personality code --sheet sheet.txt')
        const client = createClient(options)
        if (options.replace && file !== undefined && existsSync(file))
          throw usageError(`${file} exists, so nothing was replaced. Name a new file for the new code.`)
        // Asked first, so that a failure cannot lose a code that has already replaced the old one.
        const computer = options.sheet ? await identifyComputer(client) : undefined
        const { code, ...fragment } = await (options.replace
          ? client.replaceRecoveryCode()
          : client.recoveryCode())
        const sheet = computer && formatSheetFile({ ...fragment, code, computer, now: Date.now() })
        if (file !== undefined) await writeNewPrivateFile(file, sheet ?? `${code}\n`)
        printResult(options, { ...fragment, ...(file === undefined ? { code } : { file }) }, file ?? code)
        if (options.replace)
          printNote(
            'This code replaces all earlier codes and shares, and covers only this computer’s projects and rules. What a thief has read or done is not undone: askee help volunteers/new-computer#my-recovery-code-was-stolen',
          )
        for (const note of [describeStorage(fragment), ...listCodeWarnings(fragment)]) printNote(note)
        if (fragment.upToDate) printNote(`The code ${CODE_VALIDITY}`)
        printNote(
          'Keep the code secret, and away from this computer: anyone with it can take your place in your projects.',
        )
        printHint('On a new computer: askee personality restore --code FILE')
      },
    )
}

export function createRecoveryCheckCommand(): Command {
  return addRecoverySecretOptions(createClientCommand('check'))
    .description('show what a recovery code or shares would restore, and change nothing')
    .action(async (options: RecoverySecretOptions) => {
      const found = await createClient(options).checkRecovery(await readRecoverySecret(options))
      printCopyWarnings(found.warnings)
      const identity = `personality  ${escapeTerminalText(found.personality)} (${found.own ? '' : 'not '}this computer's)`
      printResult(options, found, [identity, ...formatLastingFragment(found)].join('\n'))
      if (found.fragment === null && options.code !== undefined) process.exitCode = EXIT_CODES.failure
    })
}

const MISSING_REASONS = {
  withdrawn: 'they were withdrawn, or the code was replaced by a newer one',
  unreachable: 'no other computer could be reached, so try again later',
}

export function formatLastingFragment({
  fragment,
  missing,
}: Pick<RecoverableView, 'fragment' | 'missing'>): string[] {
  if (fragment === null)
    return [
      'saved        no projects or rules were found; your reputation does not need them',
      ...(missing ? [`reason       ${MISSING_REASONS[missing]}`] : []),
    ]
  const { at, holders, hasRules, partners, projects } = fragment
  return [
    `saved        ${formatUtcMinute(at)}, on ${formatCount(holders, 'computer')}: ${hasRules ? 'your rules, ' : ''}${formatCount(partners, 'partner')} and ${formatCount(projects.length, 'project')}`,
    ...projects.map(
      ({ name, requester, purpose }) => `  ${escapeTerminalText(`${name ?? requester}: ${purpose}`)}`,
    ),
  ]
}
