import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { AskeeError } from '@askee/core'
import { Command } from 'commander'
import { printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { type ClientOptions, createClient, dialRemote } from '../client.ts'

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
      const address = async (how = {}): Promise<string> => {
        const { url } = await client.openWindow(how)
        // A remote agent must not make this computer open anything else.
        if (/^http:\/\/127\.0\.0\.1:\d+\/#[\w=.-]+$/.test(url))
          return `${url}&to=${encodeURIComponent(screen)}`
        throw new AskeeError('client/answer', 'the agent returned an address that is not its window')
      }
      const url = await address()
      if (options.host !== undefined) await forwardWindow(options.host, Number(new URL(url).port))
      if (options.json === true) return printJson({ url })
      printNote('Askee opens in your browser. If it does not, open this address on this computer:')
      printToStdout(url)
      printNote('It works once, within a minute.')
      // The browser gets a separate address, marked as exposed, because its arguments show in the process list.
      open(await address({ isSeen: true }))
    })
}

/** Forwards the window's port to the same port here, because the agent accepts only requests that name its own port. */
async function forwardWindow(host: string, port: number): Promise<void> {
  const { splice } = await import('../../remote/multiplex.ts')
  const { isOpenedByAnotherUser } = await import('@askee/agent')
  const forward = async (local: Socket): Promise<void> => {
    // To the agent, every forwarded connection comes from its own user.
    if (await isOpenedByAnotherUser(local)) local.destroy()
    else splice(local, await dialRemote(host, port))
  }
  const server = createServer((local) => {
    forward(local.on('error', () => local.destroy())).catch(() => local.destroy())
  })
  await once(server.listen(port, '127.0.0.1'), 'listening').catch((cause: unknown) => {
    const text = `the window needs port ${port} of this computer, which is in use. If this command already runs in another terminal, end it there.`
    throw new AskeeError('cli/port-in-use', text, { port }, { cause })
  })
  printNote('The window works while this command runs. Ctrl-C ends it; jobs continue on the server.')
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
