import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { AskeeError, shellQuote, systemTimers } from '@askee/core'
import { Command } from 'commander'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { printNote } from '../../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { createClientFromOptions, createDecimalParser, defaultDataDirectory } from '../options.ts'
import { printRecoveryStatus } from './targets.ts'

interface AppointOptions extends AgentClientOptions {
  minutes: number
}

export function createAppointStandbyCommand(): Command {
  return addAgentClientOptions(new Command('appoint'))
    .description('appoint a standby: another machine takes this node over automatically if this one fails')
    .option(
      '--minutes <n>',
      'how long this machine may be cut off from the backup places before it stops all activity',
      createDecimalParser(0.1, 60),
      2,
    )
    .action(async (options: AppointOptions) => {
      const view = await createClientFromOptions(options).appointStandby(Math.round(options.minutes * 60_000))
      printRecoveryStatus(view, options)
      if (options.json === true) return
      const places = (view.standby?.places ?? []).map(shellQuote).join(' ')
      printNote(
        makeCommandsPasteable(
          `Save the key that askee recovery key prints in a file on the other machine. Then run there: askee recovery standby ${places} --key-file FILE`,
        ),
      )
    })
}

interface DismissOptions extends AgentClientOptions {
  alone?: boolean
}

export function createDismissStandbyCommand(): Command {
  return addAgentClientOptions(new Command('dismiss'))
    .description('dismiss the standby, so that no other machine takes this node over')
    .option('--alone', 'for a waiting agent: confirm that no standby is running or has taken over')
    .action(async (options: DismissOptions) => {
      if (options.alone !== true)
        return printRecoveryStatus(await createClientFromOptions(options).dismissStandby(), options)
      const { agentPaths } = await import('@askee/agent')
      const { alone } = agentPaths(options.data ?? defaultDataDirectory())
      writeFileSync(alone, '')
      // A waiting agent deletes the file to confirm.
      for (let tries = 0; existsSync(alone) && tries < 50; tries++) await systemTimers.sleep(200)
      if (!existsSync(alone)) return printNote('The agent continues without a standby.')
      rmSync(alone)
      throw new AskeeError(
        'recovery/nobody-waits',
        'no agent is waiting there. Start it, or if it is already running, use: askee recovery dismiss',
      )
    })
}
