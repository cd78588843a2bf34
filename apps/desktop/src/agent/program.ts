import { join } from 'node:path'
import envPaths from 'env-paths'
import { listOptionValues } from '../options.ts'
import { locateAskeeCommand } from './command.ts'
import type { AgentLaunchSettings } from './process.ts'

/**
 * Returns the command, data directory and options with which the app starts the agent.
 * @param resources the app's resources folder
 */
export function resolveAgentLaunchSettings(resources: string, args: readonly string[]): AgentLaunchSettings {
  const [named] = listOptionValues(args, '--data')
  const bootstrap = listOptionValues(args, '--bootstrap').flatMap((address) => ['--bootstrap', address])
  return {
    command: locateAskeeCommand(resources),
    dataDirectory: named ?? defaultDataDirectory(),
    options: [...JSON.parse(process.env.ASKEE_AGENT_OPTIONS ?? '[]'), ...bootstrap],
  }
}

function defaultDataDirectory(): string {
  const { XDG_DATA_HOME } = process.env
  // env-paths ignores a value such as `~/data`, which Askee expands.
  if (process.platform === 'linux' && XDG_DATA_HOME) return join(XDG_DATA_HOME, 'askee')
  return envPaths('askee', { suffix: '' }).data
}
