import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { type ControlClient, createControlClient, createRemoteClient } from '@askee/client'
import { Command } from 'commander'
import { withStartOffer } from '../background/offer.ts'
import { normalizePath } from '../paths.ts'
import { parseHost } from '../remote/host.ts'
import type { RemoteDialer } from '../remote/ssh.ts'
import { printHint } from '../terminal/hints.ts'
import type { JsonOption } from '../terminal/output.ts'
import { defaultDataDirectory, JSON_OPTION } from './options.ts'

/** Options of every command that talks to an agent. */
export interface ClientOptions extends JsonOption {
  readonly data?: string
  readonly control?: string
  readonly host?: string
}

/** Creates a command with the options `--data`, `--control` and `--json`. */
export function createClientCommand(name: string): Command {
  return new Command(name)
    .option('--data <directory>', 'data directory of the agent')
    .option('--control <socket>', 'control socket of the agent')
    .option(...JSON_OPTION)
}

/** A client for the agent that `--host`, `--control` or `--data` selects, or else for the default agent. */
export function createClient({ host, control, data, json }: ClientOptions): ControlClient {
  if (host !== undefined)
    return createRemoteClient(parseHost(host).destination, () => dialRemote(host, 'control'), printNotice)
  const client = createControlClient(control ?? controlSocketIn(data), undefined, printNotice)
  if (control !== undefined || json === true) return client
  return withStartOffer(client, data ?? normalizePath(defaultDataDirectory()), data === undefined)
}

let lastNotice: string | undefined

/** A command may have several clients, which notice the same. */
function printNotice(text: string): void {
  if (text !== lastNotice) printHint(text)
  lastNotice = text
}

export function controlSocketIn(data: string = normalizePath(defaultDataDirectory())): string {
  return join(data, 'control.sock')
}

const dialers = new Map<string, RemoteDialer>()

/** Opens a connection on the machine that `--host` names. All connections of this process share one ssh login. */
export async function dialRemote(host: string, target: 'control' | number): Promise<Duplex> {
  const { createSshDialer } = await import('../remote/ssh.ts')
  const dial = dialers.get(host) ?? createSshDialer(parseHost(host))
  dialers.set(host, dial)
  return dial(target)
}
