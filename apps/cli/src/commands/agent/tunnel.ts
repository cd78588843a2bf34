import { once } from 'node:events'
import { createServer } from 'node:net'
import { controlAddress } from '@askee/client'
import { Command } from 'commander'
import { parseHost } from '../../remote/host.ts'
import { printJson } from '../../terminal/output.ts'
import { controlSocketIn } from '../client.ts'

/** The command that `--host` runs on the server. */
export function createDialStdioCommand(): Command {
  return new Command('dial-stdio')
    .description("internal: connect standard input and output to this user's agent, for --host")
    .argument('[text]', 'data directory of the agent, in hexadecimal')
    .action(async (hex: string | undefined) => {
      const { serveSession } = await import('../../remote/multiplex.ts')
      const socket = controlAddress(controlSocketIn(hex && Buffer.from(hex, 'hex').toString()))
      process.stdin.once('end', () => process.exit())
      serveSession(process.stdin, process.stdout, socket)
    })
}

/** The command through which the Python client reaches a remote agent. */
export function createTunnelCommand(): Command {
  return new Command('tunnel')
    .description('internal: forward a local socket to a remote agent until standard input closes')
    .argument('<address>', 'as for --host')
    .argument('<socket>', 'the socket to create')
    .option('--json', 'print errors as JSON too')
    .action(async (host: string, socket: string) => {
      const { splice } = await import('../../remote/multiplex.ts')
      const { createSshDialer } = await import('../../remote/ssh.ts')
      const dial = createSshDialer(parseHost(host), { survivesInterrupt: true })
      let isLoggedIn = false
      // Interrupting a notebook's cell signals its whole process group. That should end only a pending first login.
      process.on('SIGINT', () => isLoggedIn || process.exit(130))
      const probe = await dial('control')
      probe.destroy()
      isLoggedIn = true
      process.umask(0o077)
      const server = createServer((local) => {
        local.on('error', () => local.destroy())
        dial('control').then(
          (remote) => splice(local, remote),
          () => local.destroy(),
        )
      })
      await once(server.listen(controlAddress(socket)), 'listening')
      printJson({ socket })
      await once(process.stdin.resume(), 'end')
      server.close()
      process.exit()
    })
}
