import { Command } from 'commander'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { printJson, printToStdout } from '../../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { createClientFromOptions } from '../options.ts'

export function createAcceptAlarmCommand(): Command {
  return addAgentClientOptions(new Command('accept'))
    .description(
      "accept this machine's state although peers know a newer one: starts a new log, signed by the owner, and tells peers which log it follows",
    )
    .requiredOption('--reason <text>', 'why, in one line; peers read it')
    .action(async (options: AgentClientOptions & { reason: string }) => {
      const accepted = await createClientFromOptions(options).acceptAudit({ reason: options.reason })
      if (options.json === true) {
        printJson(accepted)
        return
      }
      const { audit, suspended } = accepted
      printToStdout(`a new log begins: ${audit.began.log}`)
      if (suspended.length > 0) {
        printToStdout(
          makeCommandsPasteable(
            'these consents are suspended, because you may have revoked one since; resume each with askee consent resume:',
          ),
        )
        for (const id of suspended) printToStdout(`  ${id}`)
      }
    })
}
