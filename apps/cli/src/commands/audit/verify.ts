import type { AuditVerificationView } from '@askee/client'
import type { Command } from 'commander'
import { EXIT_CODES, usageError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printResult } from '../../terminal/output.ts'
import { alignRight, formatTable } from '../../terminal/table.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'

export function createAuditVerifyCommand(): Command {
  return createClientCommand('verify')
    .description(
      'check the log against its checkpoints and against those that connected witnesses keep; exit code 1 if something was changed, 4 if nothing outside of this computer confirms the log',
    )
    .option(
      '--key <key>',
      'an audit key of this computer that you noted elsewhere; shows which entries it proves',
    )
    .action(async (options: ClientOptions & { key?: string }) => {
      // A key copied from paper may be in upper case or split into groups.
      const key = options.key?.replace(/[\s-]/g, '').toLowerCase()
      if (key !== undefined && !/^[0-9a-f]{32}$/.test(key))
        throw usageError(`expected an audit key of 32 hexadecimal digits, received "${options.key}"`)
      const verified = await createClient(options).verifyAudit({ key })
      printResult(options, verified, () => makeCommandsPasteable(formatVerification(verified)))
      if (verified.verdict === 'changed') process.exitCode = EXIT_CODES.failure
      if (verified.verdict === 'unwitnessed') process.exitCode = EXIT_CODES.unwitnessed
    })
}

export function createProveEntryCommand(): Command {
  return createClientCommand('prove')
    .description('print one entry with its inclusion proof and the signed checkpoint, as JSON')
    .argument('<index>', 'the number of the entry')
    .action(async (index: string, options: ClientOptions) => {
      if (!/^\d{1,15}$/.test(index)) throw usageError(`expected the number of an entry, received "${index}"`)
      printJson(await createClient(options).proveAudit(Number(index)))
    })
}

export function formatVerification(verified: AuditVerificationView): string {
  const { entries, checkpoints, contents, findings, alarms, contradicted, cosigned } = verified
  const { readable, erased, purged, lost } = contents
  return [
    `entries      ${entries}: ${readable} readable, ${erased} erased, ${purged} purged${lost === 0 ? '' : `, ${lost} LOST`}`,
    `checkpoints  ${checkpoints}${cosigned === null ? '' : `, the first ${cosigned.size} entries cosigned by ${cosigned.by.length}, last on ${new Date(cosigned.at).toISOString()}`}`,
    ...(verified.seals === 0 ? [] : [`seals        ${verified.seals} of earlier audit keys`]),
    `witnesses    ${witnessesText(verified)}`,
    ...alarms.map(
      ({ code, text, witness }) => `ALARM        ${code}, ${witness ?? 'here'}: ${escapeTerminalText(text)}`,
    ),
    ...contradicted.map(({ node, text }) => `peer         ${node}: ${escapeTerminalText(text)}`),
    ...(findings.length === 0 ? [] : [findingsTable(findings)]),
    ...(verified.found > findings.length ? [`and ${verified.found - findings.length} more findings`] : []),
    verdictText(verified),
  ].join('\n')
}

function witnessesText({ asked, answered, witnesses }: AuditVerificationView): string {
  if (asked === 0) return 'NONE REACHED: this computer has no peers to ask'
  if (answered === 0) return `NONE REACHED: ${formatCount(asked, 'computer')} connected, none answered`
  if (witnesses.length === 0)
    return `${formatCount(answered, 'computer')} answered, none had kept a checkpoint of this log before now`
  return `compared with the checkpoints kept by ${formatCount(witnesses.length, 'computer')} of ${answered} that answered`
}

/** Explains what was verified, what could not be verified, and what to do next. */
function verdictText(verified: AuditVerificationView): string {
  const { verdict, answered, witnesses, entries, cosigned, sealed, key } = verified
  const isKeyUnknown = verified.findings.some(({ code }) => code === 'audit/unknown-key')
  if (verdict === 'changed')
    return isKeyUnknown ? `First compare the key with your note. If it is right:\n${CHANGED}` : CHANGED
  const noted = sealed === null ? [] : [sealedText(sealed, key)]
  const here =
    'Verified on this computer alone: all entries, hashes, checkpoints and contents are consistent.'
  const todo =
    'Connect to other computers (askee status shows how many there are), let the agent run for a minute, and verify again.'
  if (sealed !== null && sealed.next !== key) return [here, ...noted, SEAL_MISSING].join('\n')
  if (verdict === 'unwitnessed') {
    const reached = answered === 0 ? 'no witness could be reached, and ' : ''
    const warning = `NOT CONFIRMED: ${reached}no other computer has ever cosigned this log, so whoever owns this computer could have rewritten all of it.`
    const noteKey = `Or note today's audit key elsewhere, once. From tomorrow on (or from the next askee keys rotate audit) this command shows whether the log was changed: askee audit verify --key ${key}`
    return [here, warning, ...noted, todo, ...(key === null || sealed !== null ? [] : [noteKey])].join('\n')
  }
  const after = entries - Math.max(cosigned?.size ?? 0, sealed?.size ?? 0)
  const last = after === 1 ? 'entry' : `${after} entries`
  const unseen = after === 0 ? [] : [`Nothing outside of this computer confirms the last ${last} yet.`]
  if (witnesses.length > 0) return ['nothing was changed', ...noted, ...unseen].join('\n')
  if (cosigned === null) return [here, ...noted, ...unseen].join('\n')
  return [
    here,
    ...noted,
    `The first ${cosigned.size} entries match what other computers cosigned earlier.`,
    `NOT VERIFIED NOW: other computers may know a newer state of this log, for example if an old copy was restored; ${answered === 0 ? 'no witness could be reached' : 'no computer that answered has a checkpoint of it'}.`,
    ...unseen,
    todo,
  ].join('\n')
}

function sealedText(
  { size, at, next }: NonNullable<AuditVerificationView['sealed']>,
  key: string | null,
): string {
  if (at === null)
    return next === key
      ? 'The key that you noted has sealed nothing yet; it does so at the end of its day.'
      : 'The key that you noted sealed nothing.'
  const when = new Date(at).toISOString()
  return `The first ${size} entries match the seals of the key that you noted and of its successors. The last seal dates from ${when}.`
}

const SEAL_MISSING =
  "NOT CONFIRMED: all later entries, because the next seal is missing. This is expected after keys emergency, paranoid mode or a restore, or if the agent log says that sealing failed. If none of these happened on that day, this log was rewritten from that point on. Note today's key: askee keys list"

const CHANGED =
  'THIS LOG WAS CHANGED, or other computers know a longer version of it. Change nothing on this computer. Copy its data directory as evidence; askee audit export FILE --reason TEXT saves what can still be proven. Find out who had access. Each finding is explained in askee help operators/keys#what-a-finding-means'

function findingsTable(findings: AuditVerificationView['findings']): string {
  return formatTable(
    ['finding', alignRight('from'), alignRight('to'), 'what'],
    findings.map(({ code, from, to, text }) => [code, String(from), String(to), escapeTerminalText(text)]),
  )
}
