import { existsSync } from 'node:fs'
import type { ConsentHistoryEntryView, ConsentView, ConsentWithUsageView } from '@askee/client'
import { AskeeError, fromUtf8, shellQuote } from '@askee/core'
import { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { escapeTerminalText, printJson, printToStdout } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { readFileArgument } from '../files.ts'
import { createClientFromOptions } from '../options.ts'
import { type AgentClientOptions, addAgentClientOptions } from './options.ts'

export function createConsentListCommand(): Command {
  return addAgentClientOptions(new Command('list'))
    .description('list the consents of this machine')
    .option('--all', 'also list unanswered invitations')
    .action(async (options: AgentClientOptions & { all?: boolean }) => {
      const consents = await createClientFromOptions(options).consents(options.all === true ? 'all' : 'given')
      if (options.json === true) {
        printJson(consents)
        return
      }
      printToStdout(consents.length === 0 ? nothingListed(options) : formatConsentTable(consents))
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
      escapeTerminalText(c.purpose),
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

export function createConsentShowCommand(): Command {
  return addAgentClientOptions(new Command('show'))
    .description('show one consent with all its terms')
    .argument('<consent>', 'its id, or a prefix of it')
    .option('--token', 'print only its token, for others to check with askee consent verify')
    .action(async (id: string, options: AgentClientOptions & { token?: boolean }) => {
      if (options.token === true) {
        printToStdout(await createClientFromOptions(options).consentToken(id))
        return
      }
      const consent = await createClientFromOptions(options).consent(id)
      if (options.json === true) printJson(consent)
      else printToStdout(consentText(consent))
    })
}

export function createConsentHistoryCommand(): Command {
  return addAgentClientOptions(new Command('history'))
    .description('list every grant, renewal, refusal, use and revocation, with its place in the audit log')
    .argument('[consent]', 'its id, or a prefix of it; default: all')
    .action(async (id: string | undefined, options: AgentClientOptions) => {
      const entries = await createClientFromOptions(options).consentHistory(id)
      if (options.json === true) printJson(entries)
      else printToStdout(historyTable(entries))
    })
}

export function createConsentVerifyCommand(): Command {
  return addAgentClientOptions(new Command('verify'))
    .description(
      'check a consent: signatures, time, and revocations known to this node; exit code 1 if it is not valid',
    )
    .argument('<what>', 'the id of one of your consents, or a file with a token')
    .action(async (what: string, options: AgentClientOptions) => {
      const asked = /^[0-9a-f]{4,32}$/.test(what) ? { consent: what } : { token: await tokenIn(what) }
      const verdict = await createClientFromOptions(options).verifyConsent(asked)
      if (options.json === true) printJson(verdict)
      else if (verdict.valid) {
        printToStdout(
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
      throw new AskeeError(code, `${escapeTerminalText(verdict.detail ?? '')}${hint}`)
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
    `requester   ${c.requester}${c.name === null ? '' : ` ("${escapeTerminalText(c.name)}", self-declared)`}`,
    `terms by    ${c.author === c.requester ? 'the requester' : 'the owner of this machine'}`,
    `purpose     ${escapeTerminalText(c.purpose)}`,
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

function historyTable(entries: readonly ConsentHistoryEntryView[]): string {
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
      escapeTerminalText(
        Object.entries(content)
          .filter(([key]) => key !== 'manifest')
          .map(([key, value]) => `${key} ${value}`)
          .join(', '),
      ),
    ]),
  )
}
