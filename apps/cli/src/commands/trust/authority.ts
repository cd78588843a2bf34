import type { AuthorityInit } from '@askee/agent/authority'
import { NODE_CAPABILITIES, type NodeCapability } from '@askee/client'
import { shellQuote, systemClock } from '@askee/core'
import { Argument, Command, Option } from 'commander'
import { printHint, printNpxHint } from '../../terminal/hints.ts'
import { type JsonOption, printJson, printNote, printResult, printToStdout } from '../../terminal/output.ts'
import {
  addDeviceKeyOptions,
  type DeviceKeyOptions,
  PASSPHRASE_FILE_HELP,
  toDeviceKeyChoice,
} from '../agent/device-key.ts'
import { readFileArgument, readTextArgument, writeFileArgument } from '../files.ts'
import { createCommaListParser, createCommandGroup, JSON_OPTION } from '../options.ts'

export function authorityCommand(): Command {
  const description = 'run a certificate authority: issue, revoke and verify certificates of computers'
  return createCommandGroup('authority', description, [
    createAuthorityInitCommand(),
    createIssueCertificateCommand(),
    createRevokeCertificateCommand(),
    createRevocationListsCommand(),
    createRenewIntermediateCommand(),
    createAuthorityRecoverCommand(),
    createAuthorityVerifyCommand(),
  ])
}

export type AuthorityOptions = DeviceKeyOptions & JsonOption
type IssueOptions = AuthorityOptions & { allow: NodeCapability[] }
type RevokeOptions = AuthorityOptions & { anySerial?: true }

const REASONS = ['compromised', 'superseded', 'ended', 'withdrawn'] as const
type Reason = (typeof REASONS)[number]

/** Creates a command with the directory argument and the options that unlock a certificate authority's keys. */
export function createAuthoritySubcommand(name: string): Command {
  return addDeviceKeyOptions(new Command(name))
    .argument('<directory>', 'directory of the authority')
    .option('--device-passphrase-file <path>', PASSPHRASE_FILE_HELP)
    .option(...JSON_OPTION)
}

export function toAuthorityInit(directory: string, options: AuthorityOptions): AuthorityInit {
  process.umask(0o077)
  return { directory, deviceKey: toDeviceKeyChoice(options, '--device-passphrase-file') }
}

async function warnOfAuthorityExpiries(directory: string): Promise<void> {
  const { listAuthorityExpiries } = await import('@askee/agent/fleet')
  for (const text of await listAuthorityExpiries(directory, systemClock.now())) printHint(`warning: ${text}`)
}

function createAuthorityInitCommand(): Command {
  return createAuthoritySubcommand('init')
    .description('create an authority; with --device-key pkcs11 its keys never leave the token')
    .requiredOption('--name <text>', 'name of the organisation, at most 40 characters')
    .option('--take-keys', 'reuse the existing keys after an interrupted init')
    .action(async (directory: string, options: AuthorityOptions & { name: string; takeKeys?: true }) => {
      const { initAuthority } = await import('@askee/agent/authority')
      const keys = options.takeKeys === true ? 'take' : 'new'
      await initAuthority({ ...toAuthorityInit(directory, options), name: options.name, keys })
      if (options.json === true) return printJson({ directory })
      printToStdout(`authority made in ${directory}`)
      printNote(
        'Give root.pem to everyone who will verify certificates. Use a different channel than for the certificates.',
      )
    })
}

function createIssueCertificateCommand(): Command {
  return createAuthoritySubcommand('issue')
    .description('sign the certificate that a computer asks for')
    .argument('<request>', 'file written by askee keys request, at most five minutes ago')
    .argument('<certificate>', 'file to write')
    .requiredOption(
      '--allow <capabilities>',
      `which of the requested capabilities to grant: ${NODE_CAPABILITIES.join(', ')}`,
      createCommaListParser(NODE_CAPABILITIES),
    )
    .action(async (directory: string, request: string, file: string, options: IssueOptions) => {
      const { openAuthority, recordCertificate, verifyIssuedCertificate } = await import(
        '@askee/agent/authority'
      )
      const asked = await readFileArgument(request)
      const init = toAuthorityInit(directory, options)
      const {
        node,
        serial,
        capabilities,
        until: notAfter,
      } = await openAuthority(init, async (authority) => {
        const { pem, serial, notAfter: until } = await authority.issue(asked, options.allow)
        const { node, capabilities } = await verifyIssuedCertificate(directory, pem)
        await writeFileArgument(file, pem)
        const record = { node, serial, capabilities, since: systemClock.now(), until }
        recordCertificate(directory, record)
        return record
      })
      await warnOfAuthorityExpiries(directory)
      if (options.json === true) return printJson({ node, serial, capabilities, notAfter, file })
      printToStdout(
        `certificate ${serial} of ${node} until ${new Date(notAfter).toISOString()}: ${capabilities.join(', ')}`,
      )
    })
}

function createRevokeCertificateCommand(): Command {
  return createAuthoritySubcommand('revoke')
    .description('revoke a certificate, of a computer or an intermediate, and write the new list')
    .argument('<serial>', 'serial number in hexadecimal, as printed by issue and verify')
    .addArgument(new Argument('<reason>', 'why').choices(REASONS))
    .option('--any-serial', 'also accept a serial number that this authority does not know')
    .action(async (directory: string, serial: string, reason: Reason, options: RevokeOptions) => {
      const { openAuthority } = await import('@askee/agent/authority')
      const origin = options.anySerial === true ? 'any' : 'own'
      await openAuthority(toAuthorityInit(directory, options), (open) => open.revoke(serial, reason, origin))
      if (options.json === true) return printJson({ serial, reason })
      printToStdout(`certificate ${serial} is revoked`)
      printNote(
        'The revocation takes effect when a verifier fetches the new list, at the latest when its own list is a day old.',
      )
    })
}

function createRenewIntermediateCommand(): Command {
  return createAuthoritySubcommand('renew-intermediate')
    .description("make a new intermediate, with a key of its own; needs the root's key")
    .addOption(
      new Option(
        '--revoke-old <reason>',
        'revoke the previous intermediate, and with it all certificates that it signed',
      ).choices(REASONS),
    )
    .action(async (directory: string, options: AuthorityOptions & { revokeOld?: Reason }) => {
      const { renewIntermediate } = await import('@askee/agent/authority')
      const { revokeOld } = options
      const init = toAuthorityInit(directory, options)
      const renewed = await renewIntermediate({ ...init, ...(revokeOld && { revokeOld }) })
      if (options.json === true) return printJson({ directory, ...renewed })
      const { name, serial, notAfter, old } = renewed
      printToStdout(`intermediate ${serial} in ${name}.pem, until ${new Date(notAfter).toISOString()}`)
      printToStdout(`previous: ${old.serial}, ${old.isRevoked ? 'revoked' : 'not revoked'}`)
      printNote(`Publish ${name}.pem and ${name}-list.pem too.`)
      if (old.isRevoked) return printNote('Its computers need new certificates; root-list.pem says so.')
      printHint(
        `In four days its certificates will have expired. Then run: askee authority revoke ${shellQuote(directory)} ${old.serial} superseded`,
      )
    })
}

function createRevocationListsCommand(): Command {
  return createAuthoritySubcommand('lists')
    .description('reissue the revocation lists; they are valid for a day')
    .action(async (directory: string, options: AuthorityOptions) => {
      const { openAuthority } = await import('@askee/agent/authority')
      await openAuthority(toAuthorityInit(directory, options), (authority) => authority.publishLists())
      printResult(options, { directory }, `lists written into ${directory}, valid for a day`)
      await warnOfAuthorityExpiries(directory)
      const { listNodeCertificateExpiries } = await import('@askee/agent/fleet')
      for (const text of await listNodeCertificateExpiries(directory, systemClock.now()))
        printNpxHint(`warning: ${text}`)
    })
}

function createAuthorityRecoverCommand(): Command {
  return createAuthoritySubcommand('recover')
    .description('continue from the lists in the folder, which must be the newest published ones')
    .option(
      '--accept-loss',
      'continue from older lists, or none; certificates revoked since then become valid again',
    )
    .action(async (directory: string, options: AuthorityOptions & { acceptLoss?: true }) => {
      const { recoverAuthority } = await import('@askee/agent/authority')
      const loss = options.acceptLoss === true ? 'accept' : 'refuse'
      const { root, intermediate } = await recoverAuthority({ ...toAuthorityInit(directory, options), loss })
      if (options.json === true) return printJson({ directory, root, intermediate })
      printToStdout(`authority in ${directory} is recovered, with these certificates revoked:`)
      printToStdout(`  ${root.revoked} of intermediates (list ${root.number})`)
      printToStdout(`  ${intermediate.revoked} of computers (list ${intermediate.number})`)
      printNote('If you know of other revoked certificates, revoke them again now.')
    })
}

function createAuthorityVerifyCommand(): Command {
  const capability = new Option('--capability <name>', 'a capability that the certificate must have')
  return new Command('verify')
    .description(
      "verify a computer's certificate against an authority's root and its current revocation lists",
    )
    .argument(
      '<directory>',
      'directory with root.pem, the intermediate certificates and all revocation lists',
    )
    .argument('<certificate>', 'certificate file')
    .addOption(capability.choices(NODE_CAPABILITIES))
    .option(...JSON_OPTION)
    .action(
      async (directory: string, file: string, options: JsonOption & { capability?: NodeCapability }) => {
        const { verifyIssuedCertificate } = await import('@askee/agent/authority')
        const pem = await readTextArgument(file)
        const verified = await verifyIssuedCertificate(directory, pem, options.capability)
        const { node, capabilities, serial, notAfter } = verified
        if (options.json === true) return printJson({ node, capabilities, serial, notAfter })
        printToStdout(
          `valid until ${new Date(notAfter).toISOString()}: ${node} may ${capabilities.join(', ')}`,
        )
      },
    )
}
