import { Command } from 'commander'
import {
  initCommand,
  issueCertificateCommand,
  recoverCommand,
  renewIntermediateCommand,
  revocationListsCommand,
  revokeCommand,
} from './issue.ts'
import { verifyCommand } from './verify.ts'

export function authorityCommand(): Command {
  const authority = new Command('authority').description(
    'run a certificate authority: issue, revoke and verify certificates of nodes',
  )
  const commands = [
    initCommand(),
    issueCertificateCommand(),
    revokeCommand(),
    revocationListsCommand(),
    renewIntermediateCommand(),
    recoverCommand(),
  ]
  for (const command of [...commands, verifyCommand()]) {
    authority.addCommand(command)
  }
  return authority
}
