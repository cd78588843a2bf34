import { Command } from 'commander'
import { createRootCertifyCommand, createRootCreateCommand } from './create.ts'
import { createRevokeIdentityCommand, createRootPublishCommand } from './revoke-identity.ts'

export function ownerRootCommand(): Command {
  const root = new Command('root').description(
    'a recovery key for all your nodes, split into shares: certify nodes, and void a lost one',
  )
  for (const command of [
    createRootCreateCommand(),
    createRootCertifyCommand(),
    createRevokeIdentityCommand(),
    createRootPublishCommand(),
  ]) {
    root.addCommand(command)
  }
  return root
}
