import { Command } from 'commander'
import {
  createAuthorityInitCommand,
  createAuthorityRecoverCommand,
  createIssueCertificateCommand,
  createRenewIntermediateCommand,
  createRevocationListsCommand,
  createRevokeCertificateCommand,
} from './issue.ts'
import { createAuthorityVerifyCommand } from './verify.ts'

export function authorityCommand(): Command {
  const authority = new Command('authority').description(
    'run a certificate authority: issue, revoke and verify certificates of nodes',
  )
  const commands = [
    createAuthorityInitCommand(),
    createIssueCertificateCommand(),
    createRevokeCertificateCommand(),
    createRevocationListsCommand(),
    createRenewIntermediateCommand(),
    createAuthorityRecoverCommand(),
  ]
  for (const command of [...commands, createAuthorityVerifyCommand()]) {
    authority.addCommand(command)
  }
  return authority
}
