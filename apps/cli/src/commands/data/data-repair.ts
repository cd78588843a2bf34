import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type DamageView, REPAIR_REQUESTED_FILE } from '@askee/client'
import { AskeeError, errorCode, systemClock, systemTimers } from '@askee/core'
import { Command } from 'commander'
import { maintainAsOwner } from '../../background/owner.ts'
import { applySavedKeyOptions } from '../../background/saved-options.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { printNote, printResult } from '../../terminal/output.ts'
import {
  addDeviceKeyOptions,
  type DeviceKeyOptions,
  PASSPHRASE_FILE_HELP,
  toDeviceKeyChoice,
} from '../agent/device-key.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { defaultDataDirectory, JSON_OPTION } from '../options.ts'
import { formatDamage } from './damage.ts'

const POLL_MS = 250
const RESTART_TIMEOUT_MS = 300_000

interface RepairOptions extends DeviceKeyOptions, ClientOptions {
  readonly data: string
}

export function createRepairCommand(): Command {
  return addDeviceKeyOptions(new Command('repair'))
    .description('keep what can be read of damaged files, and set them aside; a running agent restarts')
    .option('--data <directory>', 'data directory', defaultDataDirectory())
    .option('--control <socket>', 'control socket of the agent')
    .option('--passphrase-file <path>', PASSPHRASE_FILE_HELP)
    .option(...JSON_OPTION)
    .action(async (options: RepairOptions, command: Command) => {
      process.umask(0o077)
      const { agentPaths, repairData } = await import('@askee/agent')
      const repairHere = async (): Promise<readonly DamageView[]> => {
        await maintainAsOwner(options.data, options)
        applySavedKeyOptions(command)
        return repairData({
          dataDirectory: options.data,
          deviceKey: toDeviceKeyChoice(options, '--passphrase-file'),
        })
      }
      const damage = await repairHere().catch(async (error: unknown) => {
        // A running agent repairs its data as its own user.
        const isForeign = errorCode(error) === 'agent/foreign-directory'
        const isRunning =
          isForeign &&
          (await createClient({ ...options, json: true })
            .state()
            .then(Boolean, () => false))
        if (errorCode(error) !== 'store/in-use' && !isRunning) throw error
        return repairRunningAgent(options)
      })
      const { setAside } = agentPaths(options.data, 'control.sock')
      printResult(options, { damage }, () =>
        damage.length === 0
          ? 'The keys, databases and settings are intact.'
          : `${makeCommandsPasteable(formatDamage(damage).join('\n'))}\nThe data is repaired. The damaged files are in ${setAside}`,
      )
    })
}

async function repairRunningAgent(options: RepairOptions): Promise<readonly DamageView[]> {
  const client = createClient(options)
  await client.repair()
  printNote('The agent restarts to check its data.')
  const deadline = systemClock.monotonic() + RESTART_TIMEOUT_MS
  while (systemClock.monotonic() < deadline) {
    await systemTimers.sleep(POLL_MS)
    if (existsSync(join(options.data, REPAIR_REQUESTED_FILE))) continue
    const state = await client.state().catch(() => undefined)
    if (state !== undefined) return state.damage ?? []
  }
  throw new AskeeError(
    'cli/timeout',
    'The agent has not come back. Read its log, or repeat: askee data repair',
  )
}

export function createAcknowledgeCommand(): Command {
  return createClientCommand('acknowledge')
    .description('clear the running agent’s notices of damaged files')
    .action(async (options: ClientOptions) => {
      const client = createClient(options)
      await client.acknowledgeDamage()
      const { damage = [] } = await client.state()
      printResult(
        options,
        { damage },
        () => makeCommandsPasteable(formatDamage(damage).join('\n')) || 'The notices are cleared.',
      )
    })
}
