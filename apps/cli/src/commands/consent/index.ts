import { Command } from 'commander'
import {
  createConsentResumeCommand,
  createConsentRevokeCommand,
  createConsentSuspendCommand,
  createRefuseCommand,
} from './end.ts'
import { createConsentGrantCommand, createConsentOfferCommand, createConsentRenewCommand } from './grant.ts'
import {
  createConsentHistoryCommand,
  createConsentListCommand,
  createConsentShowCommand,
  createConsentVerifyCommand,
} from './show.ts'

export function consentCommand(): Command {
  const consent = new Command('consent').description('grant, show, renew and end consents')
  for (const command of [
    createConsentListCommand(),
    createConsentShowCommand(),
    createConsentGrantCommand(),
    createRefuseCommand(),
    createConsentRenewCommand(),
    createConsentRevokeCommand(),
    createConsentSuspendCommand(),
    createConsentResumeCommand(),
    createConsentHistoryCommand(),
    createConsentVerifyCommand(),
    createConsentOfferCommand(),
  ]) {
    consent.addCommand(command)
  }
  return consent
}
