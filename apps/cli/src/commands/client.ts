import { join } from 'node:path'
import { type ControlClient, createControlClient } from '@askee/client'
import { Command } from 'commander'
import { normalizePath } from '../paths.ts'
import type { JsonOption } from '../terminal/output.ts'
import { defaultDataDirectory, JSON_OPTION } from './options.ts'

/** Options of every command that talks to an agent. */
export interface ClientOptions extends JsonOption {
  readonly data?: string
  readonly control?: string
}

/** Creates a command with the options `--data`, `--control` and `--json`. */
export function createClientCommand(name: string): Command {
  return new Command(name)
    .option('--data <directory>', 'data directory of the agent')
    .option('--control <socket>', 'control socket of the agent')
    .option(...JSON_OPTION)
}

/** A client for the agent that `--control` or `--data` selects, or else for the default agent. */
export function createClient({ control, data }: ClientOptions): ControlClient {
  return createControlClient(control ?? join(data ?? normalizePath(defaultDataDirectory()), 'control.sock'))
}
