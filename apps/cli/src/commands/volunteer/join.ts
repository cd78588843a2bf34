import { existsSync } from 'node:fs'
import type { ControlClient } from '@askee/client'
import { completeWebAddress, formatLocalTime, formatPairingCode, listPairingCodes } from '@askee/core/text'
import type { Command } from 'commander'
import { EXIT_CODES, usageError } from '../../exit.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, printNote, printResult } from '../../terminal/output.ts'
import { waitForDirectPath } from '../agent/peer-paths.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { askForAgreement, buildConsentPrompt } from '../consent/agreement.ts'
import {
  addConsentTermOptions,
  type ConsentTermOptions,
  consentChoicesFromOptions,
} from '../consent/limits.ts'
import { type AgreementOptions, createStayAwakeOption, offerToStayAwake } from '../consent/stay-awake.ts'
import { isFileArgument, printCopyWarnings, readCopiedBytes } from '../copied.ts'
import { waitForAdmission } from './join-admission.ts'
import { formatReason } from './reasons.ts'

interface JoinOptions extends ClientOptions, ConsentTermOptions, AgreementOptions {
  name?: string
}

/** Matches the link of a project that was not open to anyone when it made the link. */
const RESTRICTED_LINK = /askee:\/\/join\/2\//i
const NO_ANSWER =
  'The project has not yet answered whether it admits this computer. It is asked again when it can be reached.'

export function createJoinCommand(): Command {
  return addConsentTermOptions(createClientCommand('join'))
    .description(
      'open an invitation: read who asks for what, then agree or decline; options lower its limits',
    )
    .argument(
      '<invitation...>',
      'a code from askee pair, a link (askee://join/… or https://…), a file or picture (PNG or JPEG) with either, - for standard input, a domain that publishes it, or the id of an open one',
    )
    .option('--accept-terms <hash>', 'agree without being asked: SHA-256 of the terms as printed')
    .option(
      '--name <text>',
      'a name for this computer, which the projects that you help see; with a code, only your other computer',
    )
    .addOption(createStayAwakeOption())
    .action(join)
}

async function join(words: string[], options: JoinOptions): Promise<void> {
  const client = createClient(options)
  const given = await readInvitationArgument(words.join(' '))
  const isId = isConsentId(given.argument)
  const pairing = isId ? undefined : await openPairingCode(client, given.text, options.name)
  const link = pairing?.link ?? (isId ? undefined : await toLink(given))
  const opened = link === undefined ? undefined : await client.join(link)
  printCopyWarnings(opened?.warnings)
  const { id, requester } = opened ?? (await client.consent(given.argument))
  const prompt = await buildConsentPrompt(client, id, consentChoicesFromOptions(options))
  const notes = [...prompt.notes, ...(pairing ? [pairing.note] : [])]
  const textDigest = await askForAgreement({ ...prompt, notes }, options.acceptTerms)
  if (pairing) await client.redeemPairingCode({ code: pairing.code, name: pairing.name })
  else if (options.name !== undefined) await client.setMachineName({ name: options.name || null })
  const { expires } = await client.agree(id, textDigest)
  await offerToStayAwake(client, options)
  const atOnce = pairing ? '\nTo let it work at once, even while you use it: askee resume --for 10m' : ''
  const agreed = `You agreed, until ${formatLocalTime(expires)} (consent ${process.stdout.isTTY ? id.slice(0, 8) : id}).\nWhether it works now, and why or why not: askee why\nEnd it at any time: askee consent revoke ${id.slice(0, 8)}${atOnce}`
  const isRestricted = RESTRICTED_LINK.test(link ?? '')
  const blocked = await waitForDirectPath(client, requester)
  const answer = blocked === undefined ? await waitForAdmission(client, requester, isRestricted) : undefined
  const { status: admission, standing } = answer ?? {}
  printResult(options, { consent: id, until: expires, admission, standing }, makeCommandsPasteable(agreed))
  if (blocked !== undefined) return printNote(blocked)
  const status = standing?.status
  if (status === undefined && isRestricted) printNote(NO_ANSWER)
  if (status === undefined || status === 'admitted') return
  const end = standing?.until ? `The exclusion ends at ${formatLocalTime(standing.until)}.` : ''
  printNote(makeCommandsPasteable(formatReason(`admission/${status}`, end)))
  if (status !== 'waiting' && status !== 'probation') process.exitCode = EXIT_CODES.failure
}

/** Fetches the invitation if the text has a pairing code. The name is not sent before the user has seen it and agreed. */
async function openPairingCode(client: ControlClient, text: string, chosenName: string | undefined) {
  const codes = listPairingCodes(text)
  if (codes.length === 0) return undefined
  printCopyWarnings(codes.flatMap(({ warning }) => warning ?? []))
  // The agent refuses more than one.
  const code = codes.slice(0, 2).map(formatPairingCode).join(', ')
  const { link } = await client.redeemPairingCode({ code })
  const name = chosenName || (await client.pairing()).name
  return {
    code,
    link,
    name,
    note: `This computer will appear there as "${escapeTerminalText(name)}" (--name changes that).`,
  }
}

/** Whether the argument is a consent ID or a prefix of one, as `askee consent list --all` shows them. */
export function isConsentId(invitation: string): boolean {
  return /^[0-9a-f]{4,32}$/.test(invitation) && !existsSync(invitation)
}

/** File extensions of saved invitations. An argument with one of them is never treated as a domain. */
const INVITATION_FILE = /\.(png|jpe?g|svg|txt)$/i

/** Matches a file's name. Any other argument may be a mistyped secret, which no message repeats. */
const FILE_NAME = /^[^:@]{1,200}\.[a-z]{3,4}$/i

interface InvitationArgument {
  readonly argument: string
  /** The argument, or the text of the file or picture that it names. */
  readonly text: string
  readonly file?: Uint8Array
}

async function readInvitationArgument(argument: string): Promise<InvitationArgument> {
  if (!isFileArgument(argument)) return { argument, text: argument }
  const { readCopiedFile } = await import('@askee/discovery/pictures')
  const file = await readCopiedBytes(argument)
  return { argument, text: readCopiedFile(file), file }
}

/** Resolves the argument of `askee join` to a link or domain, decoding the QR code if it names an image file. */
export async function resolveInvitation(invitation: string): Promise<string> {
  return toLink(await readInvitationArgument(invitation))
}

async function toLink({ text, file }: InvitationArgument): Promise<string> {
  if (file === undefined) {
    // The fragment asks the agent to read the page, whose bare address is printed on its poster.
    if (/^https:\/\/[^\s?#]+$/i.test(text)) return `${text}#askee`
    if (/^askee:\/\/[!-~]*$|^\s*(?!askee:)[a-z][a-z0-9+.-]+:\/\//i.test(text)) return text
  }
  const { findInvitationLink, isDomainLike, listLinkWarnings } = await import('@askee/discovery')
  const link = file
    ? (await import('@askee/discovery/pictures')).readLinkFromFile(file, text)
    : findInvitationLink(text)
  // A picture's text is passed on whole, and the agent warns about it.
  if (link !== text) printCopyWarnings(listLinkWarnings(text))
  if (link !== undefined) return link
  if (!INVITATION_FILE.test(text)) {
    if (isDomainLike(text)) return text
    const address = completeWebAddress(text)
    if (address !== text && address.startsWith('https://')) return resolveInvitation(address)
  }
  throw usageError(
    `${FILE_NAME.test(text) ? `"${text}"` : 'this'} is not a file, a domain or an invitation. A pairing code has twelve characters. An invitation link begins with askee://join/. Put it in quotation marks, because it contains a ?.`,
  )
}
