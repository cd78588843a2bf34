import { resolve } from 'node:path'
import type { TelemetryView } from '@askee/client'
import { shortNodeId } from '@askee/core/text'
import { type Command, InvalidArgumentError } from 'commander'
import { EXIT_CODES } from '../../exit.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { formatUtcMinute } from '../../terminal/time.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { formatParseErrors, formatSkippedFiles, formatSourceReport } from './report.ts'

interface Mapping {
  source: string
  node: string
}

export function createAttachCommand(): Command {
  return createClientCommand('attach')
    .description(
      'let the agent watch a folder of telemetry, and demote a computer while its source stays very odd',
    )
    .argument(
      '<folder>',
      'folder with access logs or JSON events; it replaces the earlier folder and mappings',
    )
    .requiredOption(
      '--map <source=id>',
      'a source, and the id of the computer that it describes; repeatable',
      collectMappings,
    )
    .action(async (folder: string, options: ClientOptions & { map: Mapping[] }) =>
      show(
        await createClient(options).attachTelemetry({ folder: resolve(folder), sources: options.map }),
        options,
      ),
    )
}

export function createSourcesCommand(): Command {
  return createClientCommand('sources')
    .description('show the sources that the agent watches, and which computers they demote')
    .action(async (options: ClientOptions) => show(await createClient(options).telemetry(), options))
}

export function createDetachCommand(): Command {
  return createClientCommand('detach')
    .description('make the agent stop watching telemetry, and forget what it learned')
    .action(async (options: ClientOptions) => show(await createClient(options).detachTelemetry(), options))
}

function collectMappings(text: string, earlier: Mapping[] = []): Mapping[] {
  const [, source, node] = /^(.+)=\s*(\w+)\s*$/.exec(text) ?? []
  if (source === undefined || node === undefined)
    throw new InvalidArgumentError('expected a source and a computer’s ID, such as shop.example=12D3KooW…')
  return [...earlier, { source, node }]
}

function show(view: TelemetryView, { json }: ClientOptions): void {
  const { folder, problem, sources, unmapped, damages, skipped } = view
  if (problem !== null) process.exitCode = EXIT_CODES.failure
  if (json === true) {
    printJson(view)
    return
  }
  printToStdout(`The agent watches ${folder === null ? 'no telemetry' : escapeTerminalText(folder)}.`)
  for (const line of sources.flatMap(formatSource)) printToStdout(line)
  if (unmapped.length > 0) printNote(`mapped to no computer: ${escapeTerminalText(unmapped.join(', '))}`)
  for (const line of formatSkippedFiles(folder ?? '', skipped)) printNote(line)
  for (const line of damages.flatMap(formatParseErrors)) printNote(line)
  if (problem !== null) printNote(escapeTerminalText(problem))
}

function formatSource({ source, node, demotedUntil, report }: TelemetryView['sources'][number]): string[] {
  const lines =
    report === null ? [`${escapeTerminalText(source)}: no events yet`] : formatSourceReport(report)
  if (demotedUntil === null) return [...lines, `  computer ${node}`]
  return [
    ...lines,
    `  computer ${node} is DEMOTED until ${formatUtcMinute(demotedUntil)}`,
    makeCommandsPasteable(`  if this is a false alarm: askee monitor accept ${shortNodeId(node)}`),
  ]
}
