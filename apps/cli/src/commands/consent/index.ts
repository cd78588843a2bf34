import { Command } from 'commander'
import { refuseCommand, resumeCommand, revokeCommand, suspendCommand } from './end.ts'
import { consentOfferCommand, grantCommand, renewCommand } from './grant.ts'
import { historyCommand, listCommand, showCommand, verifyCommand } from './show.ts'

export function consentCommand(): Command {
  const consent = new Command('consent').description('grant, show, renew and end consents')
  for (const command of [
    listCommand(),
    showCommand(),
    grantCommand(),
    refuseCommand(),
    renewCommand(),
    revokeCommand(),
    suspendCommand(),
    resumeCommand(),
    historyCommand(),
    verifyCommand(),
    consentOfferCommand(),
  ]) {
    consent.addCommand(command)
  }
  return consent
}
