import { writeFile } from 'node:fs/promises'
import { type ControlClient, describeAdmission, hasFreePlace, type OwnInvitationView } from '@askee/client'
import { INVITATION_LIFETIME_MS, INVITATION_LIMITS } from '@askee/consent/terms'
import { fileErrorReason } from '@askee/core'
import { Command, Option } from 'commander'
import { usageError } from '../../exit.ts'
import { createDetailsOption, showsDetails } from '../../terminal/details.ts'
import { makeCommandsPasteable, withNpxPrefix } from '../../terminal/hints.ts'
import {
  escapeTerminalText,
  printJson,
  printNote,
  printResult,
  printToStdout,
  supportsAnsi,
} from '../../terminal/output.ts'
import { ask } from '../../terminal/prompt.ts'
import { formatTable } from '../../terminal/table.ts'
import { formatUtcMinute } from '../../terminal/time.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import {
  addConsentTermOptions,
  type ConsentTermOptions,
  consentChoicesFromOptions,
  restrictiveTermsWarnings,
} from '../consent/limits.ts'
import { createInvitePageCommand } from '../invitation-page/command.ts'
import {
  type PageOptions,
  parsePageUrl,
  preparePageFolder,
  writeInvitationPage,
} from '../invitation-page/index.ts'
import { collectOptionValues, createDecimalParser, createIntegerParser } from '../options.ts'
import { describeProjectFragments } from './fragments-note.ts'
import { reachWarning } from './invite-reach.ts'
import { createInviteSendCommand } from './invite-send.ts'
import { readAdmissionMode } from './volunteers-admit.ts'

interface CreateOptions extends ClientOptions, ConsentTermOptions, PageOptions {
  purpose: string
  name?: string
  domain?: string
  validHours: number
  private?: true
  own?: true
  maxMachines?: number
  site?: string
  png?: string
  svg?: string
}

const { ramMbMax, maxDurationHours, storageGbMax } = INVITATION_LIMITS
const DEFAULTS = `
By default it asks for a whole processor, ${ramMbMax} MiB and ${maxDurationHours} hours for each task, and ${storageGbMax} GB of disk, for ${INVITATION_LIFETIME_MS / 86_400_000} days. Volunteers can lower each, and their rules say how many tasks run.`

export function createInviteCommand(): Command {
  return new Command('invite')
    .description('invite volunteers with a link or a QR code')
    .addCommand(createCommand())
    .addCommand(listCommand())
    .addCommand(createInvitePageCommand())
    .addCommand(createInviteSendCommand())
    .addCommand(withdrawCommand())
}

function createCommand(): Command {
  return addConsentTermOptions(createClientCommand('create'))
    .description('sign what you ask for, and print a link and a QR code for volunteers')
    .requiredOption('--purpose <text>', 'the purpose, in one sentence that everybody understands')
    .option('--name <text>', 'the name that volunteers see; a terminal asks for it')
    .option('--domain <domain>', 'your domain')
    .option(
      '--valid-hours <hours>',
      'how long volunteers may accept it',
      createDecimalParser(0.01, 8784),
      720,
    )
    .option(
      '--private',
      'add a secret that only your link contains, so that no page or domain admits anybody',
    )
    .option(
      '--max-machines <count>',
      'like --private, for at most this many computers',
      createIntegerParser(1, 100_000),
    )
    .option('--own', 'like --private, for your own computers: they compute each task once')
    .addOption(
      new Option(
        '--site <name>',
        'like --private, for the short-lived agents of one cluster: they count as one volunteer with this label',
      ).conflicts('maxMachines'),
    )
    .option('--png <file>', 'write the code as a picture for screens and messages')
    .option('--svg <file>', 'write the code as a picture for print')
    .option('--page <directory>', 'write a web page, a poster and a code that open without Askee')
    .option(
      '--url <address>',
      'with --page: the https address at which you publish that folder',
      parsePageUrl,
    )
    .option(
      '--installer <place>',
      'with --page: file or https address of an installer that it offers; repeatable',
      collectOptionValues,
    )
    .option('--no-tab', 'with --page: do not offer to help in a browser tab')
    .addOption(createDetailsOption())
    .addHelpText('after', DEFAULTS)
    .action(create)
}

async function create(options: CreateOptions): Promise<void> {
  const { purpose, domain, png, svg, page, url, own, maxMachines, site: label } = options
  const { resourceMonitoring: _, purposes: __, kinds, ...limits } = consentChoicesFromOptions(options)
  const client = createClient(options)
  // Fail before asking for a name if no agent runs.
  const status = await client.status()
  const isPrivate = options.private || own || maxMachines !== undefined || label !== undefined
  await preparePageFolder(options)
  const name = options.name ?? (await askForName(options))
  const invitation = await client.createInvitation({
    ...limits,
    purpose: escapeTerminalText(purpose),
    kinds: kinds ?? ['scientific-compute'],
    name,
    domain,
    validForMs: Math.round(options.validHours * 3_600_000),
    ...(isPrivate && { private: { own, maxMachines, site: label } }),
  })
  const { renderQrPng, renderQrSvg, renderQrText } = await import('@askee/discovery/pictures')
  const site =
    page === undefined || url === undefined
      ? undefined
      : await writeInvitationPage(invitation, { ...options, page, url })
  const pageUrl = site?.url ?? (invitation.page && `${invitation.page}#${invitation.code.toLowerCase()}`)
  const code = pageUrl ?? invitation.code
  if (png !== undefined) await write(png, renderQrPng(code))
  if (svg !== undefined) await write(svg, renderQrSvg(code))
  const files = { ...(png === undefined ? {} : { png }), ...(svg === undefined ? {} : { svg }) }
  const [reach, ...reachAdvice] = reachWarning(invitation, status)
  const warnings = [
    ...restrictiveTermsWarnings(limits),
    ...(await admissionNotes(client, invitation)),
    ...(name === undefined ? [NO_NAME] : []),
    ...(reach === undefined ? [] : [reach]),
  ]
  if (options.json === true) {
    for (const warning of [...warnings, ...reachAdvice]) printNote(warning)
    return printJson({ link: invitation.link, expires: invitation.expires, ...files, ...site, url: pageUrl })
  }
  const poster = site?.poster === undefined ? '' : `, and print ${site.poster}`
  const next =
    site === undefined && invitation.page !== undefined && invitation.private === undefined
      ? `Send the short link ${invitation.page} to your volunteers. Print its poster from ${invitation.page}poster.html`
      : 'Keep this agent running: the code leads to it. Send work for it with: askee run'
  // A relay that the user has set up, and that fails, is worth its explanation.
  const hasRelayProblem =
    invitation.route === 'relay' || status.firstPeers.some(({ state }) => state === 'failed')
  const isBrief = !showsDetails('stderr') && !hasRelayProblem
  const summary = [
    ...Object.values(files).map((file) => `The code is in ${file}.`),
    ...(site === undefined ? [] : [`Publish the folder ${page} at ${url}${poster}.`]),
    ...warnings,
    ...(reach === undefined
      ? []
      : [isBrief ? withNpxPrefix(REACH_HELP) : 'How to change that is explained above the code.']),
    makeCommandsPasteable(next),
  ]
  // The full link alone fills a screen.
  const isShortened = !showsDetails('stdout') && pageUrl === undefined
  if (isShortened) summary.push(makeCommandsPasteable(FULL_LINK))
  printNote(
    [...(isBrief ? [] : reachAdvice.map((line) => line.trim())), describeProjectFragments()].join('\n'),
  )
  printNote(renderQrText(code, supportsAnsi(process.stderr) ? 'colours' : 'plain'), 'verbatim')
  printNote(summary.join('\n'))
  printNote(
    `\nVolunteers scan the code above, or open this link, until ${formatUtcMinute(invitation.expires)}:`,
  )
  printToStdout(isShortened ? code : (pageUrl ?? invitation.link))
}

/** States whom this invitation admits, and who else can read the project's data. */
async function admissionNotes(client: ControlClient, invitation: OwnInvitationView): Promise<string[]> {
  const mode = await readAdmissionMode(client)
  const isPrivate = invitation.private !== undefined
  const isEnough = mode === 'anyone' || mode === 'any-invitation' || (mode === 'invited' && isPrivate)
  const notes = [
    mode !== 'any-invitation' &&
      `${mode === 'anyone' && isPrivate ? 'warning: ' : ''}${describeAdmission(mode)}`,
    mode === 'any-invitation' &&
      !isPrivate &&
      'Whoever has this invitation can join, and so read your programs and data.',
    isPrivate && 'This link is a secret: send it only to those who may read your data.',
    mode === 'any-invitation' &&
      isPrivate &&
      'Computers that join, or have joined, with a public invitation or a file can read it too. To shut them out: askee volunteers admit invited',
    !isEnough && 'This invitation alone admits no computer. See who has asked: askee volunteers',
  ]
  return notes.flatMap((note) => (note ? makeCommandsPasteable(note) : []))
}

const REACH_HELP = 'To invite people elsewhere: askee help researchers/inviting'
const FULL_LINK = 'A longer link opens even while this computer is off: askee invite list --links'
const NO_NAME = 'Without --name, volunteers read that a project without a name asks for their idle computer.'
const MAX_NAME_LENGTH = 100

/** Prompts for the optional name that volunteers see, but only on a terminal, so that scripts never block. */
async function askForName({ json }: CreateOptions): Promise<string | undefined> {
  if (json === true || !process.stdin.isTTY || !process.stdout.isTTY || !process.stderr.isTTY)
    return undefined
  printNote('The invitation shows volunteers who asks (--name skips this question).')
  for (;;) {
    const name = (await ask('Your name or that of your project, or Enter for none: '))?.trim()
    if (name === undefined) throw usageError('no invitation was created')
    if (name.length <= MAX_NAME_LENGTH) return name === '' ? undefined : name
    printNote(`A name has at most ${MAX_NAME_LENGTH} characters.`)
  }
}

function listCommand(): Command {
  return createClientCommand('list')
    .description('list your valid invitations')
    .option('--links', 'print the full link of each, which opens even while this computer is off')
    .action(async (options: ClientOptions & { links?: true }) => {
      const invitations = await createClient(options).invitations()
      if (options.json === true) return printJson(invitations)
      if (invitations.length === 0) return printToStdout('no valid invitations')
      if (options.links === undefined) return printToStdout(invitationTable(invitations))
      for (const invitation of invitations) {
        const id = invitation.id.slice(0, 8)
        if (hasFreePlace(invitation)) printToStdout(`${id}\n${invitation.link}`)
        else printNote(`${id} has no free place, so its link admits nobody else.`)
      }
    })
}

function withdrawCommand(): Command {
  return createClientCommand('withdraw')
    .description('withdraw an invitation; volunteers who have agreed keep working')
    .argument('<id>', 'its id from askee invite list, or a prefix of it')
    .action(async (prefix: string, options: ClientOptions) => {
      const client = createClient(options)
      const { id } = await client.withdrawInvitation(prefix)
      printResult(options, { id }, `invitation ${id.slice(0, 8)} is withdrawn`)
      const mode = await readAdmissionMode(client)
      const stay = 'Computers that joined with it stay. To stop one: askee volunteers remove VOLUNTEER'
      printNote(makeCommandsPasteable(mode === 'anyone' ? describeAdmission(mode) : stay))
    })
}

function invitationTable(invitations: readonly OwnInvitationView[]): string {
  const hasPrivate = invitations.some((one) => one.private !== undefined)
  const rows = invitations.map(({ id, expires, kinds, purpose, private: limits }) => [
    id.slice(0, 8),
    ...(hasPrivate ? [describeAccess(limits)] : []),
    formatUtcMinute(expires),
    kinds.join(', '),
    escapeTerminalText(purpose),
  ])
  return formatTable(['invitation', ...(hasPrivate ? ['access'] : []), 'until', 'kinds', 'purpose'], rows)
}

function describeAccess(limits: OwnInvitationView['private']): string {
  if (limits === undefined) return 'public'
  const { own, machines, maxMachines } = limits
  return `${own ? 'own' : 'private'}, ${machines}${maxMachines === null ? '' : ` of ${maxMachines}`} joined`
}

async function write(path: string, content: string | Uint8Array): Promise<void> {
  await writeFile(path, content).catch((error: unknown) => {
    const why = fileErrorReason(error)
    throw usageError(`cannot write ${path}: ${why}. The invitation is still valid: askee invite list`)
  })
}
