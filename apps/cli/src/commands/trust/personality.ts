import type {
  AnnouncedPersonalityView,
  ContinentSettingRequest,
  ControlClient,
  FragmentExchangeSettingRequest,
  PartnerHistoryView,
  PartnerView,
  PersonalityView,
  RestoredView,
} from '@askee/client'
import { Argument, Command } from 'commander'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable, printHint } from '../../terminal/hints.ts'
import {
  escapeTerminalText,
  type JsonOption,
  printJson,
  printNote,
  printResult,
  printToStdout,
} from '../../terminal/output.ts'
import { ask, isInteractive } from '../../terminal/prompt.ts'
import { formatTable } from '../../terminal/table.ts'
import { formatUtcMinute } from '../../terminal/time.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { printCopyWarnings } from '../copied.ts'
import { assertEmptyFolder, type SplitOptions, writeShareFiles } from '../keys/shares.ts'
import { createIntegerParser } from '../options.ts'
import { formatFragments, listCodeWarnings } from '../recovery/holders.ts'
import {
  addRecoverySecretOptions,
  createRecoveryCheckCommand,
  createRecoveryCodeCommand,
  formatLastingFragment,
  type RecoverySecretOptions,
  readRecoverySecret,
} from '../recovery/recovery-code.ts'

export function personalityCommand(): Command {
  return new Command('personality')
    .description("show this agent's personality and partners, or restore it after a loss (default: show)")
    .addCommand(showCommand(), { isDefault: true })
    .addCommand(partnersCommand())
    .addCommand(fragmentsCommand())
    .addCommand(placeCommand())
    .addCommand(createRecoveryCodeCommand())
    .addCommand(createPersonalitySharesCommand())
    .addCommand(createRecoveryCheckCommand())
    .addCommand(createPersonalityRestoreCommand())
}

function showCommand(): Command {
  return createClientCommand('show')
    .description("show this agent's traits and fragments, or what another computer announced")
    .argument('[computer]', 'id of another computer')
    .action(async (node: string | undefined, options: ClientOptions) => {
      const client = createClient(options)
      if (node === undefined) return showPersonality(await client.personality(), options)
      const other = await client.personalityOf(node)
      printResult(options, other, () => formatAnnouncedPersonality(other).join('\n'))
    })
}

function partnersCommand(): Command {
  return createClientCommand('partners')
    .description("list this agent's partners, most recent first; with a computer, show their interactions")
    .argument('[computer]', 'its id, or a unique part of it')
    .action(async (node: string | undefined, options: ClientOptions) => {
      const client = createClient(options)
      if (node !== undefined) {
        const partner = await client.partner(node)
        return printResult(options, partner, () => formatPartnerHistory(partner).join('\n'))
      }
      const partners = await client.partners()
      printResult(
        options,
        partners,
        partners.length === 0 ? 'this agent has no partners yet' : formatPartnerTable,
      )
    })
}

const SETTINGS: readonly FragmentExchangeSettingRequest['setting'][] = ['on', 'off', 'with-consent']

function fragmentsCommand(): Command {
  const setting = new Argument('<setting>', 'with-consent: only while one of your consents is live (default)')
  return createClientCommand('fragments')
    .description(
      'set whether this computer exchanges fragments: it stores those of others (4 MiB of memory, 1 MiB of disk; more for a project), and they store its own',
    )
    .addArgument(setting.choices(SETTINGS))
    .action(async (chosen: FragmentExchangeSettingRequest['setting'], options: ClientOptions) =>
      showPersonality(await createClient(options).exchangeFragments({ setting: chosen }), options),
    )
}

const CONTINENTS: readonly NonNullable<ContinentSettingRequest['place']>[] = [
  'Africa',
  'Antarctica',
  'Asia',
  'Europe',
  'North America',
  'Oceania',
  'South America',
]

function placeCommand(): Command {
  return createClientCommand('place')
    .description("set the agent's continent; it is never sent to others")
    .addArgument(new Argument('<continent>').choices([...CONTINENTS, 'none']))
    .action(async (chosen: string, options: ClientOptions) => {
      const place = CONTINENTS.find((one) => one === chosen) ?? null
      return showPersonality(await createClient(options).placePersonality({ place }), options)
    })
}

function createPersonalitySharesCommand(): Command {
  return createClientCommand('shares')
    .description('split the personality into shares; enough of them bring it back on another computer')
    .argument('<folder>', 'folder for the shares; give each to a different keeper, then delete it here')
    .option('--shares <n>', 'number of shares', createIntegerParser(2, 16), 5)
    .option('--threshold <n>', 'number of shares needed to restore it', createIntegerParser(2, 16), 3)
    .action(async (folder: string, options: SplitOptions) => {
      process.umask(0o077)
      const { shares: total, threshold } = options
      const client = createClient(options)
      await assertEmptyFolder(folder)
      const { id } = await client.personality()
      const shares = await client.splitPersonality({ total, threshold })
      const texts = shares.map(
        (share, i) => `Askee personality, share ${i + 1} of ${total}

personality ${id}
share ${share}

Any ${threshold} of the ${total} shares bring the personality back, on a computer with a new data directory:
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

function createPersonalityRestoreCommand(): Command {
  return addRecoverySecretOptions(createClientCommand('restore'))
    .description(
      'bring a lost personality, its rules and its projects back on this computer; the agent here must be running, and have no partners yet unless the personality is its own',
    )
    .option(
      '--without-fragment',
      'with --code: restore your reputation and membership even if no projects and rules are found',
    )
    .option('--widen-rules', 'apply the saved rules even if they allow more than those of this computer')
    .action(async (options: RecoverySecretOptions & { widenRules?: boolean }) => {
      const client = createClient(options)
      const secret = await readRecoverySecret(options)
      const mayAsk = isInteractive() && !options.json
      const widenRules = options.widenRules ?? (mayAsk ? false : undefined)
      const found = await client.restoreComputer({ ...secret, widenRules })
      const view = await client.personality()
      const outcome = found.fragment
        ? 'Restored. This computer now has your personality, and what was saved with it.'
        : 'Restored. This computer now has your personality, but no projects or rules.'
      printResult(
        options,
        { ...view, restored: found.fragment, widerRules: found.widerRules, warnings: found.warnings },
        [outcome, '', ...personalityLines(view), ...formatLastingFragment(found)].join('\n'),
      )
      printCopyWarnings(found.warnings)
      if (found.widerRules) await offerWiderRules(client, found.widerRules, mayAsk)
      if (view.recovery !== null)
        printHint(
          'For one day the agent asks its former partners about it. askee personality shows what they remember.',
        )
      printHint(
        'Consent does not move. Join each project again, and it gives this computer your earlier reputation and membership.',
      )
      for (const { id, phase, name, requester } of await client.consents('all'))
        if (phase === 'invited')
          printNote(
            `${escapeTerminalText(name ?? requester)}\n  ${makeCommandsPasteable(`askee join ${id.slice(0, 8)}`)}`,
          )
    })
}

async function offerWiderRules(
  client: ControlClient,
  { rules, text, names }: NonNullable<RestoredView['widerRules']>,
  mayAsk: boolean,
): Promise<void> {
  const wider =
    names.length > 0 ? `, because the saved ones allow more (${escapeTerminalText(names.join(', '))})` : ''
  printNote(`This computer keeps its rules${wider}.`)
  if (mayAsk) {
    printNote(`\n${text.split('\n').map(escapeTerminalText).join('\n')}`)
    if (/^y(es)?$/i.test((await ask('Use these saved rules instead? [y/N] '))?.trim() ?? ''))
      return void (await client.setRules({ rules }))
  }
  printNote('To use the saved rules, repeat this command with --widen-rules.')
}

function showPersonality(view: PersonalityView, options: JsonOption): void {
  printResult(options, view, () => personalityLines(view).join('\n'))
  const { lasting } = view.fragments
  if (lasting && !options.json) for (const warning of listCodeWarnings(lasting)) printNote(warning)
}

const SETTING_EXPLANATIONS: Readonly<Record<FragmentExchangeSettingRequest['setting'], string>> = {
  on: 'your setting',
  off: 'your setting',
  'with-consent': 'this follows your consents',
}

function personalityLines(view: PersonalityView): string[] {
  const { place, traits, quirks, recovery, fragments } = view
  const { active, setting } = fragments
  const listed = (items: readonly string[]): string => items.join(', ')
  return [
    ...identityLines(view),
    ...(place === null ? [] : [`place        ${escapeTerminalText(place)}`]),
    `traits       ${listed(Object.entries(traits).map(([name, value]) => `${name} ${value.toFixed(2)}`))}`,
    `quirks       ${listed(Object.entries(quirks).map(([name, kind]) => `${escapeTerminalText(name)} ${escapeTerminalText(kind)}`))}`,
    ...(recovery === null
      ? []
      : [`came back    ${formatUtcMinute(recovery.since)}: ${recoveryText(recovery)}`]),
    `fragments    ${active ? 'exchanged' : 'not exchanged'}: ${SETTING_EXPLANATIONS[setting]}`,
    ...formatFragments(fragments),
  ]
}

function recoveryText(recovery: NonNullable<PersonalityView['recovery']>): string {
  const { outcome, observations, confidence } = recovery
  const known = `${formatCount(observations, 'interaction')} remembered, confidence ${confidence.toFixed(2)}`
  const meaning = {
    new: 'too few partners have confirmed it yet, which does not affect its reputation in projects',
    restored: 'its partners recognize it',
    hybrid: 'some of its partners recognize it',
  }
  return `${outcome}, ${meaning[outcome]} (${known})`
}

function identityLines({ id, birth }: Pick<PersonalityView, 'id' | 'birth'>): string[] {
  return [
    `personality  ${escapeTerminalText(id)}`,
    `born         ${birth === null ? 'not known' : formatUtcMinute(birth)}`,
  ]
}

function formatAnnouncedPersonality(view: AnnouncedPersonalityView): string[] {
  const { hash, remembers, behavior } = view
  const known =
    remembers === null
      ? 'nothing, or does not say'
      : `${formatCount(remembers.interactions, 'interaction')} since ${formatUtcMinute(remembers.since)}`
  return [
    ...identityLines(view),
    `hash         ${escapeTerminalText(hash)}`,
    `remembers    ${known}`,
    ...(behavior === null
      ? []
      : [
          `behavior     patience ${behavior.patience}, ${formatCount(behavior.interactions, 'interaction')} in the last half minute`,
        ]),
  ]
}

function formatPartnerTable(partners: readonly PartnerView[]): string {
  return formatTable(
    ['computer', 'since', 'seen', 'comfort', 'trust', 'interactions'],
    partners.map(({ node, since, seen, comfort, trust, counts }) => [
      node,
      formatUtcMinute(since),
      formatUtcMinute(seen),
      comfort.toFixed(2),
      trust.toFixed(2),
      String(Object.values(counts).reduce((sum, one) => sum + one, 0)),
    ]),
  )
}

function formatPartnerHistory(partner: PartnerHistoryView): string[] {
  const { node, personality, since, seen, comfort, trust, history } = partner
  return [
    `computer     ${node}`,
    `personality  ${personality ?? 'not announced'}`,
    `known        ${formatUtcMinute(since)} to ${formatUtcMinute(seen)}`,
    `comfort      ${comfort.toFixed(2)} of 1`,
    `trust        ${trust.toFixed(2)} of 1`,
    ...history.map(
      (one) => `${formatUtcMinute(one.at)}  ${escapeTerminalText(one.interaction)} × ${one.count}`,
    ),
  ]
}
