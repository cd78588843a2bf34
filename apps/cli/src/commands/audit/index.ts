import {
  type AuditEntryView,
  type AuditPageQuery,
  type ComplianceReportView,
  type ContentRemovalsView,
  MAX_AUDIT_PAGE_ENTRIES,
} from '@askee/client'
import { shellQuote } from '@askee/core'
import { type Command, Option } from 'commander'
import { EXIT_CODES } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable, printHint } from '../../terminal/hints.ts'
import {
  escapeTerminalText,
  printJson,
  printNote,
  printResult,
  printToStdout,
} from '../../terminal/output.ts'
import { alignRight, formatTable } from '../../terminal/table.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { collectOptionValues, createCommandGroup, createIntegerParser } from '../options.ts'
import { createAuditExportCommand, createVerifyExportCommand } from './export.ts'
import { createAuditVerifyCommand, createProveEntryCommand } from './verify.ts'

export function auditCommand(): Command {
  return createCommandGroup('audit', 'read, verify and export the audit log of this computer', [
    createAuditLogCommand(),
    createAuditVerifyCommand(),
    createAcceptAlarmCommand(),
    createProveEntryCommand(),
    createAuditExportCommand(),
    createVerifyExportCommand(),
    createComplianceCommand(),
    createAuditPurgeCommand(),
    createAuditRemovalsCommand(),
    createLegalHoldCommand(),
    createReleaseHoldCommand(),
    createAuditEraseCommand(),
  ])
}

function createAuditLogCommand(): Command {
  const position = createIntegerParser(0, Number.MAX_SAFE_INTEGER)
  return createClientCommand('log')
    .description('show the newest entries, oldest first')
    .option('--about <subject>', 'only entries about this consent or computer, by its full id')
    .option(
      '--limit <n>',
      `number of entries (default 100, at most ${MAX_AUDIT_PAGE_ENTRIES})`,
      createIntegerParser(1, MAX_AUDIT_PAGE_ENTRIES),
    )
    .option('--before <index>', 'only entries before this one', position)
    .action(async (options: ClientOptions & AuditPageQuery) => {
      const { about, limit, before } = options
      const page = await createClient(options).auditLog({
        ...(about === undefined ? {} : { about }),
        ...(limit === undefined ? {} : { limit }),
        ...(before === undefined ? {} : { before }),
      })
      if (options.json === true) return printJson(page)
      printToStdout(entriesTable(page.entries))
      if (page.before !== null) printNote(`For older entries: --before ${page.before}`)
    })
}

function entriesTable(entries: readonly AuditEntryView[]): string {
  const rows = entries.map((entry) => [
    String(entry.index),
    new Date(entry.at).toISOString(),
    entry.action,
    entry.outcome,
    escapeTerminalText(entry.subject ?? '—'),
    contentCell(entry),
  ])
  return formatTable([alignRight('entry'), 'when', 'action', 'outcome', 'subject', 'content'], rows)
}

/** Maximum length of an entry's content in the table; `--json` does not truncate it. */
const MAX_CONTENT = 120

function contentCell({ state, content }: AuditEntryView): string {
  // Only `removals` and `verify` can confirm that a purge removed it.
  if (content === null) return state === 'purged' ? 'gone' : state
  const pairs = Object.entries(content).map(([key, value]) => `${key} ${value}`)
  const text = escapeTerminalText(pairs.join(', '))
  return text.length <= MAX_CONTENT ? text : `${text.slice(0, MAX_CONTENT - 1)}…`
}

function createAcceptAlarmCommand(): Command {
  return createClientCommand('accept')
    .description(
      "accept this computer's state although peers know a newer one: starts a new log, signed by the owner, and tells peers which log it follows",
    )
    .requiredOption('--reason <text>', 'why, in one line; peers read it')
    .action(async (options: ClientOptions & { reason: string }) => {
      const accepted = await createClient(options).acceptAudit({ reason: options.reason })
      if (options.json === true) return printJson(accepted)
      const { audit, suspended } = accepted
      printToStdout(`a new log begins: ${audit.began.log}`)
      if (suspended.length === 0) return
      const advice =
        'these consents are suspended, because you may have revoked one since; resume each with askee consent resume:'
      printToStdout(makeCommandsPasteable(advice))
      for (const id of suspended) printToStdout(`  ${id}`)
    })
}

/** Maximum length of the list of entry numbers in the table; `--json` does not truncate it. */
const MAX_SHOWN = 60

function createAuditRemovalsCommand(): Command {
  return createClientCommand('removals')
    .description(
      'list purges and erasures, each with its reason and the entry that proves it; to export that proof: askee audit export FILE --removal ENTRY',
    )
    .action(async (options: ClientOptions) => {
      printResult(options, await createClient(options).auditRemovals(), removalsText)
    })
}

function removalsText(removals: ContentRemovalsView): string {
  if (removals.length === 0) return 'no content was ever purged or erased'
  const rows = removals.map(({ index, at, kind, because, count, positions, left }) => [
    String(index),
    new Date(at).toISOString(),
    kind,
    escapeTerminalText(because),
    String(count),
    positions.length <= MAX_SHOWN ? positions : `${positions.slice(0, MAX_SHOWN)}…`,
    left === 0 ? 'gone' : `${left} STILL READABLE: it was interrupted, run it again`,
  ])
  const [entry, contents] = [alignRight('entry'), alignRight('contents')]
  return formatTable([entry, 'when', 'what', 'because', contents, 'of the entries', 'now'], rows)
}

type RegionName = 'EU' | 'US' | 'other'

const regionOption = (): Option =>
  new Option('--region <region>', 'region to assume for entries that name none')
    .choices(['EU', 'US', 'other'] satisfies RegionName[])
    .default('EU')

function createComplianceCommand(): Command {
  return createClientCommand('compliance')
    .description(
      'check the few controls of GDPR, HIPAA or SOC 2 that this log can show; exit code 1 on a finding',
    )
    .option(
      '--profile <name>',
      'gdpr, hipaa or soc2; may be repeated (default: all)',
      collectOptionValues,
      [],
    )
    .addOption(regionOption())
    .action(async (options: ClientOptions & { profile: string[]; region: RegionName }) => {
      const { profile: profiles, region } = options
      const checked = await createClient(options).auditCompliance({ profiles, region })
      printResult(options, checked, complianceText)
      if (checked.profiles.some(({ findings }) => findings.length > 0)) process.exitCode = EXIT_CODES.failure
    })
}

function createAuditPurgeCommand(): Command {
  return createClientCommand('purge')
    .description('delete the contents that a profile does not allow you to keep; entries and proofs stay')
    .requiredOption('--profile <name>', 'gdpr, hipaa or soc2')
    .addOption(regionOption())
    .action(async (options: ClientOptions & { profile: string; region: RegionName }) => {
      const { profile, region } = options
      const purged = await createClient(options).purgeAudit({ profile, region })
      if (options.json === true) return printJson(purged)
      for (const { rule, count, first, last, receipt } of purged)
        printToStdout(
          `${rule}: ${count} contents of the entries ${first} to ${last} deleted, recorded in entry ${receipt.index}`,
        )
      if (purged[0] === undefined) printToStdout('nothing is held for too long: nothing was deleted')
      else printProofHint(purged[0].receipt.index)
    })
}

function printProofHint(index: number): void {
  printHint(`The proof, for others: askee audit export FILE --removal ${index} --reason TEXT`)
}

const UNKNOWN_SUBJECT_HINT =
  'The log has nothing else about this subject. Did you give the full id? askee consent list --json and askee status show full ids.'

type SubjectOptions = ClientOptions & { reason: string }

function subjectCommand(name: string): Command {
  return createClientCommand(name)
    .argument('<subject>', 'a consent or a computer, by its full id')
    .requiredOption('--reason <text>', 'the reason, recorded in the log')
}

function createLegalHoldCommand(): Command {
  return subjectCommand('hold')
    .description('legal hold: nothing about the subject is purged or erased until its release')
    .action(async (subject: string, { reason, ...options }: SubjectOptions) => {
      const client = createClient(options)
      const { hold, receipt } = await client.holdAudit({ subject, reason })
      if (options.json === true) return printJson({ hold, receipt })
      printToStdout(
        `hold ${hold}: nothing about ${escapeTerminalText(subject)} is purged or erased until its release. Recorded in entry ${receipt.index}`,
      )
      printHint(
        `Other holds stay in force. To release this one, give its number: askee audit release ${shellQuote(escapeTerminalText(subject))} --hold ${hold} --reason TEXT`,
      )
      // If the hold is the only entry about the subject, its id is probably mistyped.
      if ((await client.auditLog({ about: subject, limit: 2 })).entries.length < 2)
        printHint(UNKNOWN_SUBJECT_HINT)
    })
}

function createReleaseHoldCommand(): Command {
  const holdNumber = createIntegerParser(1, Number.MAX_SAFE_INTEGER)
  return subjectCommand('release')
    .description('release one legal hold; other holds on the same subject stay in force')
    .requiredOption('--hold <number>', 'the number that askee audit hold printed', holdNumber)
    .action(async (subject: string, { reason, hold, ...options }: SubjectOptions & { hold: number }) => {
      const { receipt } = await createClient(options).releaseAudit({ subject, hold, reason })
      if (options.json === true) return printJson({ receipt })
      printToStdout(
        `hold ${hold} released; unless another hold exists, ${escapeTerminalText(subject)} can be purged or erased again. Recorded in entry ${receipt.index}`,
      )
    })
}

function createAuditEraseCommand(): Command {
  return subjectCommand('erase')
    .description('make everything in the log about the subject permanently unreadable, in every copy')
    .action(async (subject: string, { reason, ...options }: SubjectOptions) => {
      const erased = await createClient(options).eraseAudit({ subject, reason })
      if (options.json === true) return printJson(erased)
      printToStdout(
        `${formatCount(erased.contents, 'content')} erased, this request among them: nobody can read them again. Recorded in entry ${erased.receipt.index}`,
      )
      if (erased.contents < 2) printHint(UNKNOWN_SUBJECT_HINT)
      else printProofHint(erased.receipt.index)
    })
}

function complianceText({ profiles, holds }: ComplianceReportView): string {
  const rows = profiles.flatMap(({ id, findings }) =>
    findings.map(({ code, rule, count, first, last, text }) => [
      id,
      rule,
      code.replace('compliance/', ''),
      String(count),
      first === null ? '—' : `${first} to ${last}`,
      text,
    ]),
  )
  const controls = profiles.flatMap(({ id, title, checked, unchecked = [] }) => [
    `${id}: ${title}`,
    ...checked.map((control) => `  checked      ${control}`),
    `  not checked  ${[...unchecked, 'anything else outside this log'].join(', ')}\n`,
  ])
  return [
    ...controls,
    rows.length === 0
      ? 'These checks of the audit log found nothing.'
      : formatTable(['profile', 'rule', 'finding', alignRight('entries'), 'which', 'what'], rows),
    ...(holds === 0 ? [] : [`${formatCount(holds, 'subject is', 'subjects are')} under legal hold.`]),
    'This is no verdict on whether you comply with a law or standard.',
  ].join('\n')
}
