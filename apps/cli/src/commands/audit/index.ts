import { Command } from 'commander'
import { createAcceptAlarmCommand } from './accept.ts'
import {
  createAuditEraseCommand,
  createAuditPurgeCommand,
  createComplianceCommand,
  createLegalHoldCommand,
  createReleaseHoldCommand,
} from './compliance.ts'
import { createAuditExportCommand, createVerifyExportCommand } from './export.ts'
import { createAuditLogCommand } from './log.ts'
import { createAuditRemovalsCommand } from './removals.ts'
import { createAuditVerifyCommand, createProveEntryCommand } from './verify.ts'

export function auditCommand(): Command {
  const audit = new Command('audit').description('read, verify and export the audit log of this node')
  for (const command of [
    createAuditLogCommand(),
    createAuditVerifyCommand(),
    createAcceptAlarmCommand(),
    createProveEntryCommand(),
    createAuditExportCommand(),
    createVerifyExportCommand(),
    createComplianceCommand(),
    createAuditPurgeCommand(),
    createAuditRemovalsCommand(),
    createLegalHoldCommand(),
    createReleaseHoldCommand(),
    createAuditEraseCommand(),
  ]) {
    audit.addCommand(command)
  }
  return audit
}
