import { spawn } from 'node:child_process'
import { Command } from 'commander'
import { printJson, printNote, printToStdout } from '../terminal/output.ts'
import { type ClientOptions, createClient } from './client.ts'

export function createUiCommand(): Command {
  return new Command('ui')
    .description("open Askee's window in the browser")
    .argument('[invitation]', 'link of an invitation that the window shows (askee://join/…)')
    .option('--data <directory>', 'data directory of the agent')
    .option('--control <socket>', 'control socket of the agent')
    .option('--json', 'print one object with the address, and open nothing')
    .action(async (invitation: string | undefined, options: ClientOptions) => {
      const client = createClient(options)
      const screen = invitation === undefined ? 'now' : `join/${encodeURIComponent(invitation)}`
      const address = async (how = {}): Promise<string> =>
        `${(await client.openWindow(how)).url}&to=${encodeURIComponent(screen)}`
      const url = await address()
      if (options.json === true) return printJson({ url })
      printNote('Askee opens in your browser. If it does not, open this address on this computer:')
      printToStdout(url)
      printNote('It works once, within a minute.')
      // The browser gets a separate address, marked as exposed, because its arguments show in the process list.
      open(await address({ isSeen: true }))
    })
}

const OPENERS: Partial<Record<NodeJS.Platform, readonly [command: string, ...args: string[]]>> = {
  darwin: ['open'],
  win32: ['rundll32', 'url.dll,FileProtocolHandler'],
}

/** Opens `url` with the system's handler. It is detached, because some handlers run until the browser exits. */
function open(url: string): void {
  const [command, ...args] = OPENERS[process.platform] ?? ['xdg-open']
  const opener = spawn(command, [...args, url], { stdio: 'ignore', detached: true })
  // Without a handler, the user can still open the printed address.
  opener.once('error', () => undefined)
  opener.unref()
}
