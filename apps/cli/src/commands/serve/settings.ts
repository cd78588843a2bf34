import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { decodeText } from '@askee/core/text'
import type { Command, Option } from 'commander'
import { z } from 'zod'
import { toOptionWords } from '../../background/saved-options.ts'
import { usageError } from '../../exit.ts'
import type { AgentCommandOptions } from '../agent/agent.ts'
import { isUrl } from '../invitation-page/installers.ts'

export interface ServeOptions extends AgentCommandOptions {
  domain: string
  agreeTos?: boolean
  email?: string
  acmeDirectory: string
  behindProxy?: string
  release?: string
  installer?: string[]
  tab?: boolean
  installService?: boolean
  check?: boolean
}

/** Options that apply to one invocation. */
const NOT_STORED: readonly string[] = [
  'data',
  'control',
  'json',
  'lifeline',
  'try',
  'check',
  'install-service',
  'release',
]
const settingsSchema = z.object({ options: z.array(z.string().startsWith('--').max(8192)).max(1024) })

/** The path of one of the server's files in the data directory. */
export function serverPath({ data }: Pick<ServeOptions, 'data'>, name = ''): string {
  return resolve(join(data, 'server', name))
}

export function usesAcme({ tlsCert, behindProxy }: ServeOptions): boolean {
  return tlsCert === undefined && behindProxy === undefined
}

/**
 * Applies the stored options that the command line does not override, through the same parsers. A command line with `--domain`
 * is complete by itself.
 * @throws AskeeError `cli/usage`
 */
export function loadSettings(command: Command): void {
  if (command.getOptionValue('domain') !== undefined) return
  const file = serverPath(command.opts<ServeOptions>(), 'settings.json')
  const given = givenOptions(command)
  const isOverridden = (word: string): boolean => given.some(({ long }) => long === word.split('=')[0])
  if (existsSync(file)) command.parseOptions(readSettings(file).filter((word) => !isOverridden(word)))
  if (command.getOptionValue('domain') === undefined)
    throw usageError(
      'no server is set up here yet. Name its domain: askee serve --domain project.example.org',
    )
}

/** Stores the options. Unchanged settings are not written, so that the server starts on a full disk too. */
export async function saveSettings(command: Command): Promise<void> {
  const { writeDurably } = await import('@askee/store')
  const options = givenOptions(command).flatMap((option) =>
    toWords(option, command.getOptionValue(option.attributeName())),
  )
  const file = serverPath(command.opts<ServeOptions>(), 'settings.json')
  const text = `${JSON.stringify({ options }, null, 2)}\n`
  if (!existsSync(file) || readFileSync(file, 'utf8') !== text) writeDurably(file, Buffer.from(text))
}

function readSettings(file: string): string[] {
  const text = decodeText(readFileSync(file))
  try {
    return settingsSchema.parse(JSON.parse(text.trim())).options
  } catch {
    throw usageError(`${file} is damaged. Repeat the command with --domain and your other options`)
  }
}

function givenOptions(command: Command): Option[] {
  return command.options.filter((option) =>
    ['cli', 'env'].includes(command.getOptionValueSource(option.attributeName()) ?? ''),
  )
}

function toWords(option: Option, value: unknown): string[] {
  const name = option.name()
  if (NOT_STORED.includes(name)) return []
  // Installer files are copied instead.
  return toOptionWords(option, name === 'installer' ? (value as string[]).filter(isUrl) : value)
}
