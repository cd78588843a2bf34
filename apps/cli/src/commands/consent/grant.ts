import type { ConsentTermsRequest, ConsentView, ControlClient } from '@askee/client'
import {
  CONSENT_LIMIT_DEFINITIONS,
  mapLimits,
  OFFER_LIFETIME_MS,
  OFFER_VALIDITY_MS,
} from '@askee/consent/terms'
import { AskeeError } from '@askee/core'
import type { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, printNote, printResult } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { readTextArgument } from '../files.ts'
import { collectOptionValues, createDecimalParser } from '../options.ts'
import { describeProjectFragments } from '../project/fragments-note.ts'
import { askForAgreement, buildConsentPrompt, type ConsentPrompt } from './agreement.ts'
import {
  addConsentTermOptions,
  type ConsentTermOptions,
  consentChoicesFromOptions,
  limitsFromOptions,
  restrictiveTermsWarnings,
} from './limits.ts'
import { type AgreementOptions, createStayAwakeOption, offerToStayAwake } from './stay-awake.ts'

interface GrantOptions extends ClientOptions, ConsentTermOptions, AgreementOptions {
  requester?: string
  manifest?: string
  purpose?: string[]
}

interface OfferOptions extends ClientOptions, ConsentTermOptions {
  purpose: string
  name?: string
  domain?: string
  validHours: number
}

export function createConsentGrantCommand(): Command {
  return addConsentTermOptions(createClientCommand('grant'))
    .description('show the terms and ask; if you agree, the project may use this computer within them')
    .option('--manifest <file>', 'the terms as the project signed them; other options narrow them')
    .option(
      '--requester <id>',
      'without a manifest: the project that may send work, once it approves this computer',
    )
    .option(
      '--purpose <text>',
      'the purpose, as the project stated it; with a manifest: each purpose that you agree to, repeatable',
      collectOptionValues,
    )
    .option('--accept-terms <hash>', 'agree without being asked: SHA-256 of the terms as printed')
    .addOption(createStayAwakeOption())
    .action(grant)
}

export function createConsentRenewCommand(): Command {
  return addConsentTermOptions(createClientCommand('renew'))
    .description(
      'continue a consent from now, with the same terms or narrower ones; wider terms need a new grant',
    )
    .argument('<consent>', 'its id, or a prefix of it')
    .action(async (id: string, options: ClientOptions & ConsentTermOptions) => {
      const consent = await createClient(options).renew(id, consentChoicesFromOptions(options))
      for (const note of restrictiveTermsWarnings(consentChoicesFromOptions(options))) printNote(note)
      const left = formatCount(consent.renewalsLeft, 'renewal is', 'renewals are')
      printResult(options, consent, `renewed until ${date(consent.expires)}; ${left} left`)
    })
}

export function createConsentOfferCommand(): Command {
  return addConsentTermOptions(createClientCommand('offer'))
    .description('sign what you ask of volunteers; they review it with askee consent grant --manifest')
    .requiredOption('--purpose <text>', 'the purpose of the work')
    .option('--name <text>', 'the name that volunteers see')
    .option('--domain <domain>', 'your domain')
    .option(
      '--valid-hours <hours>',
      'how long the offer is valid',
      createDecimalParser(0.01, 8784),
      OFFER_VALIDITY_MS / 3_600_000,
    )
    .action(async (options: OfferOptions) => {
      const { name, domain, purpose } = options
      const { requester: _, ...terms } = ownTerms(options, '', [purpose])
      const validForMs = Math.round(options.validHours * 3_600_000)
      const manifest = await createClient(options).signManifest({ ...terms, name, domain, validForMs })
      for (const note of restrictiveTermsWarnings(terms)) printNote(note)
      const { verifyConsentManifest } = await import('@askee/consent')
      const id = verifyConsentManifest(manifest).manifest.id.slice(0, 8)
      const access = `Whoever has this file can join, and so read your programs and data. To end that: askee invite withdraw ${id}`
      if (options.json !== true) printNote(`${describeProjectFragments()}\n${makeCommandsPasteable(access)}`)
      printResult(options, { manifest }, manifest)
    })
}

async function grant(options: GrantOptions): Promise<void> {
  const client = createClient(options)
  const review =
    options.manifest === undefined
      ? await ownReview(client, options)
      : await manifestReview(client, options.manifest, options)
  const consent = await review.grant(await askForAgreement(review, options.acceptTerms))
  await offerToStayAwake(client, options)
  printResult(options, consent, `granted until ${date(consent.expires)} (consent ${consent.id})`)
  if (options.manifest === undefined)
    printNote(
      `Without an invitation, this computer gets work only if the project admits anyone, or runs: askee volunteers approve ${(await client.status()).node}`,
    )
}

interface Review extends ConsentPrompt {
  /** Grants the consent, given the hash of the text that the user accepted. */
  readonly grant: (textDigest: string) => Promise<ConsentView>
}

const ONE_PURPOSE =
  'Your purposes were joined into one, which work must name exactly. To allow each by itself, grant one consent for each.'

/** Fetches the consent text for terms that the volunteer gave as command-line options, with a function that grants them. */
async function ownReview(client: ControlClient, options: GrantOptions): Promise<Review> {
  const { requester, purpose, kinds } = options
  if (requester === undefined || purpose === undefined || kinds === undefined) {
    throw usageError('without --manifest give --requester, --purpose and --kinds')
  }
  const { isNodeId } = await import('@askee/keys')
  if (!isNodeId(requester)) {
    throw usageError(
      `--requester: ${requester} is not a computer's id (12D3KooW…). The project finds its own with: askee status --id`,
    )
  }
  const terms = ownTerms(options, requester, purpose)
  return {
    text: await client.consentText(terms),
    differences: null,
    notes: [...restrictiveTermsWarnings(terms), ...(purpose.length > 1 ? [ONE_PURPOSE] : [])],
    grant: (textDigest) => client.grant({ ...terms, textDigest }),
    declined: 'declined; nothing was granted',
  }
}

/** Like {@link ownReview}, for a requester's signed manifest. Lower limits from the command line replace its limits. */
async function manifestReview(client: ControlClient, file: string, options: GrantOptions): Promise<Review> {
  const manifest = (await readTextArgument(file)).trim()
  const { id } = await client.invite(manifest).catch((error: unknown) => {
    throw explainManifestError(file, error)
  })
  const question = await buildConsentPrompt(client, id, {
    ...consentChoicesFromOptions(options),
    ...(options.purpose === undefined ? {} : { purposes: options.purpose }),
  })
  return { ...question, grant: (textDigest) => client.agree(id, textDigest) }
}

const INVALID_MANIFEST_CODES = ['consent/malformed', 'consent/signature', 'consent/type', 'consent/header']

/** Adds the file name and a remedy to the error for an invalid manifest. Returns other errors unchanged. */
export function explainManifestError(file: string, error: unknown): unknown {
  if (!(error instanceof AskeeError) || !INVALID_MANIFEST_CODES.includes(error.code)) return error
  return new AskeeError(
    error.code,
    `${file} is not a valid signed manifest (askee consent offer makes them): ${error.message}. Ask the project for it again; nothing was granted`,
    error.details,
    { cause: error },
  )
}

function ownTerms(options: ConsentTermOptions, requester: string, purposes: string[]): ConsentTermsRequest {
  const { kinds, data } = consentChoicesFromOptions(options)
  return {
    requester,
    purpose: escapeTerminalText(purposes.join('; ')),
    kinds: kinds ?? ['scientific-compute'],
    lifetimeMs: options.hours === undefined ? OFFER_LIFETIME_MS : Math.round(options.hours * 3_600_000),
    ...mapLimits((name) => CONSENT_LIMIT_DEFINITIONS[name].usual),
    ...limitsFromOptions(options),
    maxRenewals: options.renewals ?? 3,
    ...(data === undefined ? {} : { data }),
  }
}

function date(at: number): string {
  return new Date(at).toISOString()
}
