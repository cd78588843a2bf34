import { existsSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import type { ControlClient } from '@askee/client'
import { AskeeError } from '@askee/core'
import { completeWebAddress, parsePairingCode } from '@askee/core/text'
import type { Command } from 'commander'
import { EXIT_CODES, usageError } from '../../exit.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, printResult } from '../../terminal/output.ts'
import { formatLocalTime } from '../../terminal/time.ts'
import { printWrapped } from '../../terminal/wrap.ts'
import { waitForDirectPath } from '../agent/peer-paths.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { askForAgreement, buildConsentPrompt } from '../consent/agreement.ts'
import {
  addConsentTermOptions,
  type ConsentTermOptions,
  consentChoicesFromOptions,
} from '../consent/limits.ts'
import { type AgreementOptions, createStayAwakeOption, offerToStayAwake } from '../consent/stay-awake.ts'
import { readFileArgument } from '../files.ts'
import { ADMISSION_REASONS, waitForAdmission } from './join-admission.ts'
import { explainOldAgent } from './pair.ts'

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
      '<invitation>',
      'a code from askee pair, a link (askee://join/… or https://…), a picture of its code (PNG or JPEG), a domain that publishes it, or the id of an open one',
    )
    .option('--accept-terms <hash>', 'agree without being asked: SHA-256 of the terms as printed')
    .option(
      '--name <text>',
      'a name for this computer, which the projects that you help see; with a code, only your other computer',
    )
    .addOption(createStayAwakeOption())
    .action(join)
}

async function join(invitation: string, options: JoinOptions): Promise<void> {
  const client = createClient(options)
  const pairing = await openPairingCode(client, invitation, options.name)
  const link = pairing?.link ?? (isConsentId(invitation) ? undefined : await resolveInvitation(invitation))
  const { id, requester } = await (link === undefined ? client.consent(invitation) : client.join(link))
  const prompt = await buildConsentPrompt(client, id, consentChoicesFromOptions(options))
  const notes = [...prompt.notes, ...(pairing ? [pairing.note] : [])]
  const textDigest = await askForAgreement({ ...prompt, notes }, options.acceptTerms)
  if (pairing) await client.redeemPairingCode({ code: invitation, name: pairing.name })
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
  if (blocked !== undefined) return printWrapped(blocked)
  const status = standing?.status ?? admission
  if (status === undefined && isRestricted) printWrapped(NO_ANSWER)
  if (status === undefined || status === 'admitted') return
  const end = standing?.until ? ` The exclusion ends at ${formatLocalTime(standing.until)}.` : ''
  printWrapped(makeCommandsPasteable(ADMISSION_REASONS[`admission/${status}`] + end))
  if (status !== 'waiting' && status !== 'probation') process.exitCode = EXIT_CODES.failure
}

/** Fetches the invitation if the argument is a pairing code. The name is not sent before the user has seen it and agreed. */
async function openPairingCode(client: ControlClient, code: string, chosenName: string | undefined) {
  if (parsePairingCode(code) === undefined || isConsentId(code) || existsSync(code)) return undefined
  const { link } = await client.redeemPairingCode({ code }).catch(explainOldAgent)
  const name = chosenName || (await client.pairing()).name
  return {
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

/** Resolves the argument of `askee join` to a link or domain, decoding the QR code if it names an image file. */
export async function resolveInvitation(invitation: string): Promise<string> {
  // The fragment asks the agent to read the page, whose bare address is printed on its poster.
  if (/^https:\/\/[^\s?#]+$/i.test(invitation)) return `${invitation}#askee`
  if (/^\s*[a-z][a-z0-9+.-]+:\/\//i.test(invitation)) return invitation
  const file = await stat(invitation).catch(() => undefined)
  if (file === undefined) {
    const { findInvitationLink, isDomainLike } = await import('@askee/discovery')
    const link = findInvitationLink(invitation)
    if (link !== undefined) return link
    if (isDomainLike(invitation) && !INVITATION_FILE.test(invitation)) return invitation
    const address = completeWebAddress(invitation)
    if (address.startsWith('https://') && !INVITATION_FILE.test(invitation)) return resolveInvitation(address)
    throw usageError(
      `"${invitation}" is not a file, a domain or an invitation. A pairing code has twelve characters. An invitation link begins with askee://join/. Put it in quotation marks, because it contains a ?.`,
    )
  }
  const { MAX_PICTURE_BYTES, readLinkFromFile } = await import('@askee/discovery/pictures')
  if (file.size > MAX_PICTURE_BYTES) {
    throw new AskeeError(
      'invitation/too-large',
      `${invitation} is larger than the ${MAX_PICTURE_BYTES / 1024 / 1024} MB allowed for a picture of a code. Crop it to the code.`,
    )
  }
  return readLinkFromFile(await readFileArgument(invitation))
}
