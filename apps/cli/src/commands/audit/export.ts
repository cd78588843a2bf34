import { type FileHandle, open, rm } from 'node:fs/promises'
import type { VerifiedExport } from '@askee/audit'
import type { ControlClient } from '@askee/client'
import {
  AskeeError,
  digestOf,
  errorCode,
  fileErrorReason,
  type NodeId,
  shellQuote,
  toFileError,
} from '@askee/core'
import { tryStat } from '@askee/jobs'
import { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { printNpxHint } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { readFileArgument } from '../files.ts'
import { createIntegerParser, JSON_OPTION } from '../options.ts'

const position = createIntegerParser(0, Number.MAX_SAFE_INTEGER)

interface ExportOptions extends ClientOptions {
  reason: string
  from?: number
  to?: number
  removal?: number
  withoutContent?: boolean
}

export function createAuditExportCommand(): Command {
  return createClientCommand('export')
    .description(
      'write a signed file with entries, proofs and contents, for others to verify; the log records the export',
    )
    .argument('<file>', 'a file that does not exist yet')
    .requiredOption('--reason <text>', 'the reason, recorded in the file and in the log')
    .option('--from <index>', 'first entry (default 0)', position)
    .option('--to <index>', 'one after the last entry (default: all)', position)
    .option(
      '--removal <index>',
      'only the proof of a purge or an erasure: the entry that lists the removed contents',
      position,
    )
    .option(
      '--without-content',
      'leave out the contents; the entries still show that something was done, and when',
    )
    .action(async (path: string, options: ExportOptions) => {
      const content = options.withoutContent === true ? 'withheld' : 'included'
      const range = rangeOf(options)
      const client = createClient(options)
      if (options.removal !== undefined) await checkRemoval(client, options.removal)
      // Open the file first, so that the log never records an export that could not be saved.
      const handle = await openNew(path)
      let file: Uint8Array
      try {
        file = await client.exportAudit({ reason: options.reason, content, ...range })
        await handle.writeFile(file)
        await handle.sync()
      } catch (error) {
        await rm(path, { force: true })
        throw toFileError(error, path) ?? error
      } finally {
        await handle.close()
      }
      const digest = digestOf(file)
      if (options.json === true) return printJson({ file: path, bytes: file.byteLength, digest })
      printToStdout(`${path}: ${file.byteLength} bytes, SHA-256 ${digest}`)
      printNpxHint(`Anybody can check it, without an agent: askee audit verify-export ${shellQuote(path)}`)
    })
}

function rangeOf(options: ExportOptions): Record<'from' | 'to', number | undefined> {
  const { from, to, removal, withoutContent } = options
  if (removal === undefined) return { from, to }
  if (from !== undefined || to !== undefined || withoutContent === true) {
    throw usageError(
      '--removal names one entry with its content: leave out --from, --to and --without-content',
    )
  }
  return { from: removal, to: removal + 1 }
}

async function checkRemoval(client: ControlClient, index: number): Promise<void> {
  if ((await client.auditRemovals()).some((removal) => removal.index === index)) return
  throw usageError(
    `entry ${index} records no purge or erasure. List the entries that do: askee audit removals`,
  )
}

export function createVerifyExportCommand(): Command {
  return new Command('verify-export')
    .description('check that an export is intact and signed by its computer; needs no agent')
    .argument('<file>', 'file written by askee audit export')
    .option('--node <id>', 'the computer whose log it must be (default: the computer that the file names)')
    .option('--entries', 'with --json: also print all entries')
    .option(...JSON_OPTION)
    .action(async (path: string, options: { node?: string; entries?: boolean; json?: boolean }) => {
      const { MAX_EXPORT_BYTES, verifyExport } = await import('@askee/audit')
      // `readFileArgument` reports a missing file.
      const bytes = tryStat(path)?.size ?? 0
      if (bytes > MAX_EXPORT_BYTES) {
        throw new AskeeError(
          'audit/export-too-large',
          `${path} has ${bytes} bytes; the limit for an export is ${MAX_EXPORT_BYTES}`,
        )
      }
      const file = await readFileArgument(path)
      let verified: VerifiedExport
      try {
        verified = verifyExport(file, options.node as NodeId | undefined)
      } catch (error) {
        printNote(
          errorCode(error) === 'audit/content-missing'
            ? 'The log was already incomplete at the time of the export: a content is missing, and no purge or erasure accounts for it.'
            : 'Do not rely on this file: it was changed, truncated or never complete. Ask for it again, and compare its SHA-256 with the one in that computer’s audit log (audit.exported).',
        )
        throw error
      }
      if (options.json === true) printJson(summary(verified, options.entries === true))
      else printToStdout(exportText(verified))
      if (options.node === undefined) {
        printNote('The file names its own computer. To check that it is the one you expect, use --node ID.')
      }
    })
}

/** Creates the file and never overwrites one, because an existing file may be evidence. */
function openNew(path: string): Promise<FileHandle> {
  return open(path, 'wx', 0o600).catch((error: NodeJS.ErrnoException) => {
    const why = error.code === 'EEXIST' ? 'it already exists' : fileErrorReason(error)
    throw usageError(`cannot write ${path}: ${why}`)
  })
}

function summary({ entries, checkpoint, removals, ...rest }: VerifiedExport, withEntries: boolean) {
  const { size, cosignatures } = checkpoint
  return {
    valid: true,
    ...rest,
    checkpoint: { size, cosignatures },
    contents: contentsOf(entries),
    removals: removals.flatMap(removalView),
    ...(withEntries && { entries: entries.map(entryView) }),
  }
}

function entryView({ index, entry: { at, action, outcome }, event }: VerifiedExport['entries'][number]) {
  if (typeof event === 'string') return { index, at, action, outcome, state: event }
  return { index, at, action, outcome, state: 'readable', subject: event.subject, content: event.content }
}

/** Describes one purge or erasure of audit contents. The list is for `flatMap`: it is empty if the removal was cancelled. */
function removalView({ index, at, removal }: VerifiedExport['removals'][number]) {
  if (removal.kind === 'cancelled') return []
  const { kind, count, first, last } = removal
  const because = kind === 'purged' ? removal.rule : `asked for in entry ${removal.request}`
  const ranges = removal.ranges.map((range) => [range.first, range.last])
  return [{ index, at, kind, because, count, first, last, ranges }]
}

function contentsOf(entries: VerifiedExport['entries']) {
  // `damaged` stays 0 in an export that passed verification.
  const counts = { readable: 0, erased: 0, purged: 0, withheld: 0, damaged: 0 }
  for (const { event } of entries) counts[typeof event === 'string' ? event : 'readable']++
  return counts
}

function exportText(verified: VerifiedExport): string {
  const { node, exporter, reason, at, from, to, number, unproven, digest, checkpoint, entries, previous } =
    verified
  const removals = verified.removals.flatMap(removalView)
  const counts = contentsOf(entries)
  return [
    `log of       ${node}`,
    `exported     ${new Date(at).toISOString()} for ${escapeTerminalText(exporter)}: ${escapeTerminalText(reason)}`,
    `${to - from === 1 ? `entry        ${from}` : `entries      ${from} to ${to - 1}`}: ${counts.readable} readable, ${counts.erased} erased, ${counts.purged} purged, ${counts.withheld} withheld`,
    `checkpoint   ${checkpoint.size} entries, cosigned by ${checkpoint.cosignatures.length}`,
    `custody      export ${number}${previous.length === 0 ? '' : `, after ${previous.map((one) => `${one.number} (entry ${one.index}, ${one.digest.slice(0, 16)}…)`).join(', ')}`}${unproven === 0 ? '' : `; NOT PROVEN: the ${unproven} before it, made while an alarm was open`}`,
    ...removals.map(
      ({ index, at, kind, because, count, ranges }) =>
        `${kind.padEnd(12)} the content${count === 1 ? ' of entry' : `s of ${count} entries:`} ${formatRanges(ranges)}; ${escapeTerminalText(because)}, recorded in entry ${index} on ${new Date(at).toISOString()}`,
    ),
    `SHA-256      ${digest}`,
    'intact: nothing was changed, left out or added',
  ].join('\n')
}

/** Maximum number of ranges of entry numbers that are printed on one line; `--json` lists all. */
const MAX_RANGES = 12

function formatRanges(ranges: readonly (readonly number[])[]): string {
  const text = ranges
    .slice(0, MAX_RANGES)
    .map(([first, last]) => (first === last ? `${first}` : `${first} to ${last}`))
    .join(', ')
  return ranges.length > MAX_RANGES ? `${text}, …` : text
}
