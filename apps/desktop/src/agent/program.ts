import envPaths from 'env-paths'
import { askeeCommand } from './command.ts'
import type { AgentProgram } from './process.ts'

/** The agent that the app's arguments and environment select. @param resources the app's resources folder */
export function agentProgram(resources: string, args: readonly string[]): AgentProgram {
  const named = args.includes('--data') ? args[args.indexOf('--data') + 1] : undefined
  return {
    command: askeeCommand(resources),
    dataDirectory: named ?? envPaths('askee', { suffix: '' }).data,
    options: JSON.parse(process.env.ASKEE_AGENT_OPTIONS ?? '[]'),
  }
}
