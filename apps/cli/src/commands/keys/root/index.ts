import { Command } from 'commander'
import { certifyCommand, createCommand } from './create.ts'
import { publishCommand, revokeIdentityCommand } from './revoke-identity.ts'

export function ownerRootCommand(): Command {
  const root = new Command('root').description(
    'a recovery key for all your nodes, split into shares: certify nodes, and void a lost one',
  )
  for (const command of [createCommand(), certifyCommand(), revokeIdentityCommand(), publishCommand()]) {
    root.addCommand(command)
  }
  return root
}
