import { existsSync } from 'node:fs'
import type { ConsentView, ConsentWithUsageView, HistoryEntryView } from '@askee/client'
import { AskeeError, fromUtf8, shellQuote } from '@askee/core'
import { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { escapeText, printData, printJson } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { readFileArgument } from '../files.ts'
import { controlClient } from '../options.ts'
import { type AgentOptions, addAgentOptions } from './options.ts'

export function listCommand(): Command {
  return addAgentOptions(new Command('list'))
    .description('list the consents of this machine')
    .option('--all', 'also list unanswered invitations')
    .action(async (options: AgentOptions & { all?: boolean }) => {
      const consents = await controlClient(options).consents(options.all === true ? 'all' : 'given')
      if (options.json === true) {
        printJson(consents)
        return
      }
      printData(consents.length === 0 ? nothingListed(options) : formatConsentTable(consents))
    })
}

function nothingListed({ all }: { all?: boolean }): string {
  return all === true
    ? 'no consents and no invitations: nothing was granted or asked on this machine'
    : 'no consents: nothing was granted on this machine (--all shows invitations too)'
}

export function formatConsentTable(
  consents: readonly Pick<ConsentView, 'id' | 'live' | 'phase' | 'expires' | 'requester' | 'purpose'>[],
): string {
  return formatTable(
    [
      { title: 'consent', align: 'left' },
      { title: 'live', align: 'left' },
      { title: 'phase', align: 'left' },
      { title: 'until', align: 'left' },
      { title: 'requester', align: 'left' },
      { title: 'purpose', align: 'left' },
    ],
    consents.map((c) => [
      c.id.slice(0, 8),
      c.live ? 'yes' : 'no',
      c.phase,
      untilCell(c),
      c.requester,
      escapeText(c.purpose),
    ]),
  )
}

/**
 * Formats a consent's expiry time for the "until" column. For an unanswered invitation, the cell shows when the invitation
 * expires, followed by "(the offer)".
 */
function untilCell({ phase, expires }: Pick<ConsentView, 'phase' | 'expires'>): string {
  const date = new Date(expires).toISOString()
  if (phase === 'refused') return '—'
  return phase === 'invited' || phase === 'reviewed' ? `${date} (the offer)` : date
}

export function showCommand(): Command {
  return addAgentOptions(new Command('show'))
    .description('show one consent with all its terms')
    .argument('<consent>', 'its id, or a prefix of it')
    .option('--token', 'print only its token, for others to check with askee consent verify')
    .action(async (id: string, options: AgentOptions & { token?: boolean }) => {
      if (options.token === true) {
        printData(await controlClient(options).consentToken(id))
        return
      }
      const consent = await controlClient(options).consent(id)
      if (options.json === true) printJson(consent)
      else printData(consentText(consent))
    })
}

export function historyCommand(): Command {
  return addAgentOptions(new Command('history'))
    .description('list every grant, renewal, refusal, use and revocation, with its place in the audit log')
    .argument('[consent]', 'its id, or a prefix of it; default: all')
    .action(async (id: string | undefined, options: AgentOptions) => {
      const entries = await controlClient(options).consentHistory(id)
      if (options.json === true) printJson(entries)
      else printData(historyTable(entries))
    })
}

export function verifyCommand(): Command {
  return addAgentOptions(new Command('verify'))
    .description(
      'check a consent: signatures, time, and revocations known to this node; exit code 1 if it is not valid',
    )
    .argument('<what>', 'the id of one of your consents, or a file with a token')
    .action(async (what: string, options: AgentOptions) => {
      const asked = /^[0-9a-f]{4,32}$/.test(what) ? { consent: what } : { token: await tokenIn(what) }
      const verdict = await controlClient(options).verifyConsent(asked)
      if (options.json === true) printJson(verdict)
      else if (verdict.valid) {
        printData(
          `good: ${verdict.grantor} lets ${verdict.audience} send work to ${verdict.subject} until ${new Date(verdict.expires ?? 0).toISOString()}`,
        )
      }
      if (verdict.valid) return
      if (options.json === true) {
        process.exitCode = 1
        return
      }
      const code = verdict.code ?? 'consent/malformed'
      const hint =
        code === 'consent/type'
          ? `. If ${what} is a manifest: askee consent grant --manifest ${shellQuote(what)} shows and checks it`
          : ''
      throw new AskeeError(code, `${escapeText(verdict.detail ?? '')}${hint}`)
    })
}

async function tokenIn(file: string): Promise<string> {
  if (!existsSync(file)) {
    throw usageError(
      `there is no such file: ${file}. A consent id has 4 to 32 characters from 0-9 and a-f (askee consent list)`,
    )
  }
  return fromUtf8(await readFileArgument(file)).trim()
}

function consentText(c: ConsentWithUsageView): string {
  const { limits } = c
  return [
    `consent     ${c.id}`,
    `phase       ${c.phase}${c.live ? ', live' : ''}`,
    `requester   ${c.requester}${c.name === null ? '' : ` ("${escapeText(c.name)}", self-declared)`}`,
    `terms by    ${c.author === c.requester ? 'the requester' : 'the owner of this machine'}`,
    `purpose     ${escapeText(c.purpose)}`,
    `kinds       ${c.kinds.join(', ')}`,
    `about       ${c.data.join(', ')}`,
    `limits      ${limits.cpuPercentMax} % processor, ${limits.ramMbMax} MiB, ${limits.storageGbMax} GB, ${limits.bandwidthMbpsMax} Mbit/s, ${limits.maxDurationHours} h a task${limits.minReputation === 0 ? '' : `, requester's reputation at least ${limits.minReputation}`}`,
    `on disk     ${c.storage === null ? 'nothing' : `${megabytes(c.storage.usedBytes)} of ${megabytes(c.storage.allowedBytes)} MB`}`,
    `until       ${new Date(c.expires).toISOString()}, ${c.renewalsLeft} renewals left`,
    `text        ${c.textDigest ?? 'nothing was agreed to'}`,
    `tokens      ${c.tokens.length === 0 ? 'none' : c.tokens.join(', ')}`,
  ].join('\n')
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(bytes > 0 && bytes < 1e5 ? 4 : 1)
}

function historyTable(entries: readonly HistoryEntryView[]): string {
  return formatTable(
    [
      { title: 'when', align: 'left' },
      { title: 'consent', align: 'left' },
      { title: 'act', align: 'left' },
      { title: 'log', align: 'right' },
      { title: 'what', align: 'left' },
    ],
    entries.map(({ at, consent, act, outcome, receipt, content }) => [
      new Date(at).toISOString(),
      consent.slice(0, 8),
      outcome === 'done' ? act : `${act} (${outcome})`,
      receipt === null ? '—' : String(receipt.index),
      escapeText(
        Object.entries(content)
          .filter(([key]) => key !== 'manifest')
          .map(([key, value]) => `${key} ${value}`)
          .join(', '),
      ),
    ]),
  )
}
