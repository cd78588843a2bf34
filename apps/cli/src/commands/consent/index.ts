import { existsSync } from 'node:fs'
import type {
  ConsentHistoryEntryView,
  ConsentView,
  ConsentWithUsageView,
  RevocationResultView,
} from '@askee/client'
import { AskeeError, shellQuote } from '@askee/core'
import { formatLocalTime } from '@askee/core/text'
import type { Command } from 'commander'
import { usageError } from '../../exit.ts'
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
import { formatAlarms } from '../alarms/format.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { readTextArgument } from '../files.ts'
import { createCommandGroup } from '../options.ts'
import { createConsentCreditCommand } from './credit.ts'
import { createConsentGrantCommand, createConsentOfferCommand, createConsentRenewCommand } from './grant.ts'

export function consentCommand(): Command {
  return createCommandGroup('consent', 'grant, show, renew and end consents', [
    createConsentListCommand(),
    createConsentShowCommand(),
    createConsentGrantCommand(),
    createRefuseCommand(),
    createConsentRenewCommand(),
    createConsentRevokeCommand(),
    createConsentSuspendCommand(),
    createConsentResumeCommand(),
    createConsentCreditCommand(),
    createConsentHistoryCommand(),
    createConsentVerifyCommand(),
    createConsentOfferCommand(),
  ])
}

function createConsentListCommand(): Command {
  return createClientCommand('list')
    .description('list the consents of this computer')
    .option('--all', 'also list unanswered invitations')
    .action(async (options: ClientOptions & { all?: boolean }) => {
      const client = createClient(options)
      const consents = await client.consents(options.all === true ? 'all' : 'given')
      printResult(options, consents, consents.length === 0 ? nothingListed(options) : formatConsentTable)
      if (options.json === true) return
      const alarms = await client.alarms()
      const ofProjects = alarms.filter(({ node }) => consents.some(({ requester }) => requester === node))
      for (const line of formatAlarms(ofProjects)) printToStdout(makeCommandsPasteable(line))
    })
}

function nothingListed({ all }: { all?: boolean }): string {
  return all === true
    ? 'no consents and no invitations: nothing was granted or asked on this computer'
    : 'no consents: nothing was granted on this computer (--all shows invitations too)'
}

export function formatConsentTable(
  consents: readonly Pick<ConsentView, 'id' | 'live' | 'phase' | 'expires' | 'requester' | 'purpose'>[],
): string {
  const rows = consents.map((c) => [
    c.id.slice(0, 8),
    c.live ? 'yes' : 'no',
    c.phase,
    untilCell(c),
    c.requester,
    escapeTerminalText(c.purpose),
  ])
  return formatTable(['consent', 'live', 'phase', 'until', 'project', 'purpose'], rows)
}

/** Formats a consent's expiry for the table. For an unanswered invitation, this is the deadline for accepting it. */
function untilCell({ phase, expires }: Pick<ConsentView, 'phase' | 'expires'>): string {
  const date = new Date(expires).toISOString()
  if (phase === 'refused') return '—'
  return phase === 'invited' || phase === 'reviewed' ? `${date} (the offer)` : date
}

function createConsentShowCommand(): Command {
  return createClientCommand('show')
    .description('show one consent with all its terms')
    .argument('<consent>', 'its id, or a prefix of it')
    .option('--token', 'print only its token, for others to check with askee consent verify')
    .action(async (id: string, options: ClientOptions & { token?: boolean }) => {
      const client = createClient(options)
      if (options.token === true) printToStdout(await client.consentToken(id))
      else printResult(options, await client.consent(id), consentText)
    })
}

function createConsentHistoryCommand(): Command {
  return createClientCommand('history')
    .description('list every grant, renewal, refusal, use and revocation, with its place in the audit log')
    .argument('[consent]', 'its id, or a prefix of it; default: all')
    .action(async (id: string | undefined, options: ClientOptions) => {
      printResult(options, await createClient(options).consentHistory(id), historyTable)
    })
}

function createConsentVerifyCommand(): Command {
  return createClientCommand('verify')
    .description(
      'check a consent: signatures, time, and revocations known to this computer; exit code 1 if it is not valid',
    )
    .argument('<what>', 'the id of one of your consents, or a file with a token')
    .action(async (what: string, options: ClientOptions) => {
      const asked = /^[0-9a-f]{4,32}$/.test(what) ? { consent: what } : { token: await tokenIn(what) }
      const verdict = await createClient(options).verifyConsent(asked)
      if (options.json === true) {
        printJson(verdict)
        if (!verdict.valid) process.exitCode = 1
        return
      }
      if (verdict.valid)
        return printToStdout(
          `good: ${verdict.grantor} lets ${verdict.audience} send work to ${verdict.subject} until ${new Date(verdict.expires ?? 0).toISOString()}`,
        )
      const code = verdict.code ?? 'consent/malformed'
      const hint =
        code === 'consent/type'
          ? `. If ${what} is a manifest: askee consent grant --manifest ${shellQuote(what)} shows and checks it`
          : ''
      throw new AskeeError(code, `${escapeTerminalText(verdict.detail ?? '')}${hint}`)
    })
}

async function tokenIn(file: string): Promise<string> {
  if (!existsSync(file)) {
    throw usageError(
      `there is no such file: ${file}. A consent id has 4 to 32 characters from 0-9 and a-f (askee consent list)`,
    )
  }
  return (await readTextArgument(file)).trim()
}

function consentText(c: ConsentWithUsageView): string {
  const { limits } = c
  return [
    `consent     ${c.id}`,
    `phase       ${c.phase}${c.live ? ', live' : ''}`,
    `project     ${c.requester}${c.name === null ? '' : ` ("${escapeTerminalText(c.name)}", self-declared)`}`,
    `terms by    ${c.author === c.requester ? 'the project' : 'the owner of this computer'}`,
    `purpose     ${escapeTerminalText(c.purpose)}`,
    `kinds       ${c.kinds.join(', ')}`,
    `about       ${c.data.join(', ')}`,
    `limits      ${limits.cpuPercentMax} % of a processor, ${limits.ramMbMax} MiB, ${limits.storageGbMax} GB, ${limits.bandwidthMbpsMax} Mbit/s, ${limits.maxDurationHours} h a task${limits.minReputation === 0 ? '' : `, project's reputation at least ${limits.minReputation}`}`,
    `on disk     ${c.storage === null ? 'nothing' : `${megabytes(c.storage.usedBytes)} of ${megabytes(c.storage.allowedBytes)} MB`}`,
    `until       ${new Date(c.expires).toISOString()}, ${c.renewalsLeft} renewals left`,
    `text        ${c.textDigest ?? 'nothing was agreed to'}`,
    `tokens      ${c.tokens.length === 0 ? 'none' : c.tokens.join(', ')}`,
  ].join('\n')
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(bytes > 0 && bytes < 1e5 ? 4 : 1)
}

function historyTable(entries: readonly ConsentHistoryEntryView[]): string {
  const rows = entries.map(({ at, consent, act, outcome, receipt, content }) => [
    new Date(at).toISOString(),
    consent.slice(0, 8),
    outcome === 'done' ? act : `${act} (${outcome})`,
    receipt === null ? '—' : String(receipt.index),
    Object.entries(content)
      .flatMap(([key, value]) => (key === 'manifest' ? [] : escapeTerminalText(`${key} ${value}`)))
      .join(', '),
  ])
  return formatTable(['when', 'consent', 'act', alignRight('log'), 'what'], rows)
}

type ReasonOptions = ClientOptions & { reason: string }

function createConsentRevokeCommand(): Command {
  return createClientCommand('revoke')
    .description('end a consent now: kill its work, erase its data and tell the mesh')
    .argument('[consent]', 'its id, or a prefix of it')
    .option('--all', 'every consent that you ever granted on this computer')
    .option('--reason <text>', 'kept in the history on this computer, never sent', 'no longer wanted')
    .action(async (id: string | undefined, options: ReasonOptions & { all?: boolean }) => {
      if ((id === undefined) === (options.all !== true)) throw usageError('give a consent, or --all')
      const client = createClient(options)
      const revoked = await withDelayNote(
        id === undefined ? client.revokeAll(options.reason) : client.revoke(id, options.reason),
      )
      printResult(options, revoked, formatRevocation)
      for (const other of await client.consents('given')) {
        if (other.live && other.requester === revoked.consents[0]?.requester)
          printHint(
            `A later consent for this project is still live. To end it: askee consent revoke ${other.id}`,
          )
      }
    })
}

function createConsentSuspendCommand(): Command {
  return createClientCommand('suspend')
    .description('stop all work under a consent until you resume it')
    .argument('<consent>', 'its id, or a prefix of it')
    .option('--reason <text>', 'kept in the history on this computer', 'suspended by its owner')
    .action(async (id: string, options: ReasonOptions) => {
      const consent = await withDelayNote(createClient(options).suspend(id, options.reason))
      if (options.json === true) return printJson(consent)
      printToStdout(`suspended (consent ${consent.id})`)
      for (const other of await createClient(options).consents('given')) {
        if (other.id !== consent.id && other.requester === consent.requester && other.phase === 'suspended')
          printHint(`Also suspended for this project. To undo that: askee consent resume ${other.id}`)
      }
      printHint(
        'Its tasks were stopped and run again after askee consent resume, unless others finish them first. Jobs without other volunteers wait until their deadline or the end of this consent.',
      )
    })
}

function createRefuseCommand(): Command {
  return createClientCommand('refuse')
    .description('decline an invitation (consent list --all shows them); opening its link again undoes that')
    .argument('<consent>', 'its id, or a prefix of it')
    .option('--reason <text>', 'kept in the history on this computer, never sent', 'declined')
    .action(async (id: string, options: ReasonOptions) => {
      const consent = await createClient(options).refuseConsent(id, options.reason)
      printResult(options, consent, `refused (consent ${consent.id})`)
    })
}

function createConsentResumeCommand(): Command {
  return createClientCommand('resume')
    .description('allow work again under a suspended consent')
    .argument('<consent>', 'its id, or a prefix of it')
    .action(async (id: string, options: ClientOptions) => {
      const consent = await createClient(options).resume(id)
      const text = `resumed until ${formatLocalTime(consent.expires)} (consent ${consent.id})`
      printResult(options, consent, text)
    })
}

/** The delay before the user is told that tasks are still exiting. Only a busy machine takes this long. */
const DELAY_NOTE_AFTER_MS = 3_000

/** Awaits the end of a consent's tasks, and prints a note if that is slow. At idle priority, they exit slowly under high load. */
async function withDelayNote<T>(ending: Promise<T>): Promise<T> {
  const note = 'no new task starts under it; waiting for the last process to exit'
  const timer = setTimeout(() => printNote(note), DELAY_NOTE_AFTER_MS)
  return ending.finally(() => clearTimeout(timer))
}

export function formatRevocation(revoked: RevocationResultView): string {
  const { consents, stoppedTasks, killMs, eraseMs, erasedBlocks, sharedBlocks } = revoked
  return [
    ...consents.map(({ id }) => `revoked (consent ${id})`),
    killMs === null
      ? 'nothing was running'
      : `${formatCount(stoppedTasks, 'task')} stopped, the last one killed after ${killMs.toFixed(1)} ms`,
    `${formatCount(erasedBlocks, 'block')} of data erased${sharedBlocks === 0 ? '' : `, ${formatCount(sharedBlocks, 'stays', 'stay')} for other consents`}; all done after ${eraseMs.toFixed(1)} ms`,
  ].join('\n')
}
