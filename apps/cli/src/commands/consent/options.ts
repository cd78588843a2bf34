import type { Command } from 'commander'

/** Options of every command that talks to an agent. */
export interface AgentClientOptions {
  data?: string
  control?: string
  json?: boolean
}

/** Adds the options `--data`, `--control` and `--json`. */
export function addAgentClientOptions(command: Command): Command {
  return command
    .option('--data <directory>', 'data directory of the agent')
    .option('--control <socket>', 'control socket of the agent')
    .option('--json', 'print one JSON value and nothing else on standard output')
}
