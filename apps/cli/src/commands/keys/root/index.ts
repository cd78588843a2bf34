import { Command } from 'commander'
import { rootCertifyCommand, rootCreateCommand } from './create.ts'
import { revokeIdentityCommand, rootPublishCommand } from './revoke-identity.ts'

export function ownerRootCommand(): Command {
  const root = new Command('root').description(
    'a recovery key for all your nodes, split into shares: certify nodes, and void a lost one',
  )
  for (const command of [
    rootCreateCommand(),
    rootCertifyCommand(),
    revokeIdentityCommand(),
    rootPublishCommand(),
  ]) {
    root.addCommand(command)
  }
  return root
}
