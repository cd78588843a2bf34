import type { ComplianceReportView } from '@askee/client'
import { shellQuote } from '@askee/core'
import { Command, Option } from 'commander'
import { EXIT_CODES } from '../../exit.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { collectOptionValues, createClientFromOptions, createIntegerParser } from '../options.ts'

type RegionName = 'EU' | 'US' | 'other'

const regionOption = (): Option =>
  new Option('--region <region>', 'region to assume for entries that name none')
    .choices(['EU', 'US', 'other'] satisfies RegionName[])
    .default('EU')

export function createComplianceCommand(): Command {
  return addAgentClientOptions(new Command('compliance'))
    .description('list violations of GDPR, HIPAA or SOC 2 rules in the log; exit code 1 if there are any')
    .option(
      '--profile <name>',
      'gdpr, hipaa or soc2; may be repeated (default: all)',
      collectOptionValues,
      [],
    )
    .addOption(regionOption())
    .action(async (options: AgentClientOptions & { profile: string[]; region: RegionName }) => {
      const { profile: profiles, region } = options
      const checked = await createClientFromOptions(options).auditCompliance({ profiles, region })
      if (options.json === true) printJson(checked)
      else printToStdout(complianceText(checked))
      if (checked.profiles.some(({ findings }) => findings.length > 0)) process.exitCode = EXIT_CODES.failure
    })
}

export function createAuditPurgeCommand(): Command {
  return addAgentClientOptions(new Command('purge'))
    .description('delete the contents that a profile does not allow you to keep; entries and proofs stay')
    .requiredOption('--profile <name>', 'gdpr, hipaa or soc2')
    .addOption(regionOption())
    .action(async (options: AgentClientOptions & { profile: string; region: RegionName }) => {
      const { profile, region } = options
      const purged = await createClientFromOptions(options).purgeAudit({ profile, region })
      if (options.json === true) {
        printJson(purged)
        return
      }
      const lines = purged.map(
        ({ rule, count, first, last, receipt }) =>
          `${rule}: ${count} contents of the entries ${first} to ${last} deleted, recorded in entry ${receipt.index}`,
      )
      printToStdout(
        lines.length === 0 ? 'nothing is held for too long: nothing was deleted' : lines.join('\n'),
      )
      const [proof] = purged
      if (proof !== undefined) printNote(proofHint(proof.receipt.index))
    })
}

function proofHint(index: number): string {
  return makeCommandsPasteable(
    `The proof, for others: askee audit export FILE --removal ${index} --reason TEXT`,
  )
}

const UNKNOWN_SUBJECT_HINT =
  'The log has nothing else about this subject. Did you give the full id? askee consent list --json and askee status show full ids.'

type SubjectOptions = AgentClientOptions & { reason: string }

function subjectCommand(name: string): Command {
  return addAgentClientOptions(new Command(name))
    .argument('<subject>', 'a consent or a node, by its full id')
    .requiredOption('--reason <text>', 'the reason, recorded in the log')
}

export function createLegalHoldCommand(): Command {
  return subjectCommand('hold')
    .description('legal hold: nothing about the subject is purged or erased until its release')
    .action(async (subject: string, { reason, ...options }: SubjectOptions) => {
      const client = createClientFromOptions(options)
      const { hold, receipt } = await client.holdAudit({ subject, reason })
      if (options.json === true) {
        printJson({ hold, receipt })
        return
      }
      printToStdout(
        `hold ${hold}: nothing about ${escapeTerminalText(subject)} is purged or erased until its release. Recorded in entry ${receipt.index}`,
      )
      printNote(
        makeCommandsPasteable(
          `Other holds stay in force. To release this one, give its number: askee audit release ${shellQuote(escapeTerminalText(subject))} --hold ${hold} --reason TEXT`,
        ),
      )
      // If the hold is the only entry about the subject, its id is probably mistyped.
      if ((await client.auditLog({ about: subject, limit: 2 })).entries.length < 2)
        printNote(makeCommandsPasteable(UNKNOWN_SUBJECT_HINT))
    })
}

export function createReleaseHoldCommand(): Command {
  return subjectCommand('release')
    .description('release one legal hold; other holds on the same subject stay in force')
    .requiredOption(
      '--hold <number>',
      'the number that askee audit hold printed',
      createIntegerParser(1, Number.MAX_SAFE_INTEGER),
    )
    .action(async (subject: string, { reason, hold, ...options }: SubjectOptions & { hold: number }) => {
      const { receipt } = await createClientFromOptions(options).releaseAudit({ subject, hold, reason })
      if (options.json === true) printJson({ receipt })
      else {
        printToStdout(
          `hold ${hold} released; unless another hold exists, ${escapeTerminalText(subject)} can be purged or erased again. Recorded in entry ${receipt.index}`,
        )
      }
    })
}

export function createAuditEraseCommand(): Command {
  return subjectCommand('erase')
    .description('make everything in the log about the subject permanently unreadable, in every copy')
    .action(async (subject: string, { reason, ...options }: SubjectOptions) => {
      const erased = await createClientFromOptions(options).eraseAudit({ subject, reason })
      if (options.json === true) printJson(erased)
      else {
        printToStdout(
          `${erased.contents === 1 ? '1 content' : `${erased.contents} contents`} erased, this request among them: nobody can read them again. Recorded in entry ${erased.receipt.index}`,
        )
        if (erased.contents < 2) printNote(makeCommandsPasteable(UNKNOWN_SUBJECT_HINT))
        else printNote(proofHint(erased.receipt.index))
      }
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
  const titles = ['profile', 'rule', 'finding', 'entries', 'which', 'what']
  return [
    rows.length === 0
      ? `no violations of ${profiles.map(({ title }) => title).join('; ')}`
      : formatTable(
          titles.map((title) => ({ title, align: title === 'entries' ? 'right' : 'left' })),
          rows,
        ),
    ...(holds === 0
      ? []
      : [holds === 1 ? '1 subject is under legal hold' : `${holds} subjects are under legal hold`]),
  ].join('\n')
}
