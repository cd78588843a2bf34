import { writeFile } from 'node:fs/promises'
import type { OwnInvitationView } from '@askee/client'
import { INVITATION_LIFETIME_MS, INVITATION_LIMITS } from '@askee/consent/terms'
import { fileErrorReason } from '@askee/core'
import { Command } from 'commander'
import { usageError } from '../exit.ts'
import { asTyped } from '../terminal/hints.ts'
import { isFancy, printable, printData, printJson, printNote } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'
import { choicesOf, type LimitOptions, withLimits } from './consent/limits.ts'
import { type AgentOptions, agentOptions } from './consent/options.ts'
import { tightLimits } from './consent/tight.ts'
import { controlClient, decimal } from './options.ts'

interface CreateOptions extends AgentOptions, LimitOptions {
  purpose: string
  name?: string
  domain?: string
  validHours: number
  png?: string
  svg?: string
}

const { cpuPercentMax, ramMbMax, maxDurationHours, storageGbMax } = INVITATION_LIMITS
const DEFAULTS = `
By default it asks for ${cpuPercentMax} % of a processor, ${ramMbMax} MiB and ${maxDurationHours} hours for each task,
and ${storageGbMax} GB of disk, for ${INVITATION_LIFETIME_MS / 86_400_000} days. Volunteers can lower each.`

/** `askee invite`: ask volunteers by a link or a QR code. */
export function inviteCommand(): Command {
  return new Command('invite')
    .description('invite volunteers with a link or a QR code')
    .addCommand(createCommand())
    .addCommand(listCommand())
}

function createCommand(): Command {
  return withLimits(agentOptions(new Command('create')))
    .description('sign what you ask for, and print a link and a QR code for volunteers')
    .requiredOption('--purpose <text>', 'the purpose, in one sentence that everybody understands')
    .option('--name <text>', 'the name that volunteers see')
    .option('--domain <domain>', 'your domain')
    .option('--valid-hours <hours>', 'how long volunteers may accept it', decimal(0.01, 8784), 720)
    .option('--png <file>', 'write the code as a picture for screens and messages')
    .option('--svg <file>', 'write the code as a picture for print')
    .addHelpText('after', DEFAULTS)
    .action(create)
}

async function create(options: CreateOptions): Promise<void> {
  const { purpose, name, domain, png, svg } = options
  const { resourceMonitoring: _, purposes: __, kinds, ...limits } = choicesOf(options)
  const invitation = await controlClient(options).createInvitation({
    ...limits,
    purpose: printable(purpose),
    kinds: kinds ?? ['scientific-compute'],
    ...(name === undefined ? {} : { name }),
    ...(domain === undefined ? {} : { domain }),
    validForMs: Math.round(options.validHours * 3_600_000),
  })
  for (const note of tightLimits(limits)) printNote(note)
  const { codePng, codeSvg, codeText } = await import('@askee/discovery/pictures')
  if (png !== undefined) await write(png, codePng(invitation.code))
  if (svg !== undefined) await write(svg, codeSvg(invitation.code))
  const files = { ...(png === undefined ? {} : { png }), ...(svg === undefined ? {} : { svg }) }
  if (options.json === true) {
    printJson({ link: invitation.link, expires: invitation.expires, ...files })
    return
  }
  printNote(codeText(invitation.code, isFancy(process.stderr) ? 'colours' : 'plain'))
  printNote(`Volunteers scan this code, or open the link below, until ${day(invitation.expires)}.`)
  const warning = REACH_NOTES[invitation.reach]
  if (warning !== null) printNote(warning)
  for (const file of Object.values(files)) printNote(`The code is in ${file}.`)
  const next = 'Keep this agent running: the code leads to it. Send work for it with: askee submit'
  printNote(`${asTyped(next)}\n`)
  printData(invitation.link)
}

const REACH_NOTES: Readonly<Record<OwnInvitationView['reach'], string | null>> = {
  internet: null,
  network: 'Only computers in your own network can reach this one. Volunteers elsewhere cannot use the code.',
  machine: 'Only this computer can reach the address in the code. Volunteers elsewhere cannot use it.',
}

function listCommand(): Command {
  return agentOptions(new Command('list'))
    .description('list your valid invitations')
    .action(async (options: AgentOptions) => {
      const invitations = await controlClient(options).invitations()
      if (options.json === true) printJson(invitations)
      else printData(invitations.length === 0 ? 'no valid invitations' : invitationTable(invitations))
    })
}

function invitationTable(invitations: readonly OwnInvitationView[]): string {
  return formatTable(
    [
      { title: 'invitation', align: 'left' },
      { title: 'until', align: 'left' },
      { title: 'kinds', align: 'left' },
      { title: 'purpose', align: 'left' },
    ],
    invitations.map(({ id, expires, kinds, purpose }) => [
      id.slice(0, 8),
      day(expires),
      kinds.join(', '),
      printable(purpose),
    ]),
  )
}

async function write(path: string, content: string | Uint8Array): Promise<void> {
  try {
    await writeFile(path, content)
  } catch (error) {
    throw usageError(
      `cannot write ${path}: ${fileErrorReason(error)}. The invitation is still valid: askee invite list`,
    )
  }
}

function day(at: number): string {
  return `${new Date(at).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}
