import { Command } from 'commander'
import { acceptAlarmCommand } from './accept.ts'
import {
  complianceCommand,
  eraseCommand,
  legalHoldCommand,
  purgeCommand,
  releaseHoldCommand,
} from './compliance.ts'
import { exportCommand, verifyExportCommand } from './export.ts'
import { auditLogCommand } from './log.ts'
import { auditRemovalsCommand } from './removals.ts'
import { proveEntryCommand, verifyCommand } from './verify.ts'

export function auditCommand(): Command {
  const audit = new Command('audit').description('read, verify and export the audit log of this node')
  for (const command of [
    auditLogCommand(),
    verifyCommand(),
    acceptAlarmCommand(),
    proveEntryCommand(),
    exportCommand(),
    verifyExportCommand(),
    complianceCommand(),
    purgeCommand(),
    auditRemovalsCommand(),
    legalHoldCommand(),
    releaseHoldCommand(),
    eraseCommand(),
  ]) {
    audit.addCommand(command)
  }
  return audit
}
