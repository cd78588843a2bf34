import { Command } from 'commander'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { printData, printJson } from '../../terminal/output.ts'
import { type AgentOptions, addAgentOptions } from '../consent/options.ts'
import { controlClient } from '../options.ts'

export function acceptAlarmCommand(): Command {
  return addAgentOptions(new Command('accept'))
    .description(
      "accept this machine's state although peers know a newer one: starts a new log, signed by the owner, and tells peers which log it follows",
    )
    .requiredOption('--reason <text>', 'why, in one line; peers read it')
    .action(async (options: AgentOptions & { reason: string }) => {
      const accepted = await controlClient(options).acceptAudit({ reason: options.reason })
      if (options.json === true) {
        printJson(accepted)
        return
      }
      const { audit, suspended } = accepted
      printData(`a new log begins: ${audit.began.log}`)
      if (suspended.length > 0) {
        printData(
          makeCommandsPasteable(
            'these consents are suspended, because you may have revoked one since; resume each with askee consent resume:',
          ),
        )
        for (const id of suspended) printData(`  ${id}`)
      }
    })
}
